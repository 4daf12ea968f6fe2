package declared

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// format is a rule for a text in kind.yaml.
type format struct {
	pattern *regexp.Regexp
	want    string
}

func newFormat(pattern, want string) format {
	return format{regexp.MustCompile(`^(?:` + pattern + `)$`), want}
}

var (
	typeFormat     = newFormat(`[A-Z][A-Z0-9_]{0,29}`, "up to 30 capitals, digits and underscores, such as MY_CACHE")
	roleFormat     = newFormat(`[a-z][a-z0-9]{0,19}`, "up to 20 lower-case letters and digits")
	settingFormat  = newFormat(`[a-z][A-Za-z0-9]{0,39}`, "a name such as maxMemory")
	nameFormat     = newFormat(`[A-Za-z0-9][A-Za-z0-9._-]{0,62}`, "a name of letters, digits, dots, hyphens and underscores")
	seriesFormat   = newFormat(`v(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)`, "a major and a minor version, such as v8.0")
	wordFormat     = newFormat(`[A-Z][A-Za-z0-9]{0,62}`, "one word that starts with a capital")
	schemeFormat   = newFormat(`[a-z][a-z0-9+.-]*`, "the scheme of a URL, such as https")
	pathFormat     = newFormat(`(/\.?[A-Za-z0-9_@+-][A-Za-z0-9._@+-]*)+`, "an absolute path without spaces")
	modeFormat     = newFormat(`(0?[0-7]{3})?`, "an octal mode, such as 0640")
	ownerFormat    = newFormat(`([a-z_][a-z0-9_-]*)?`, "the name of a user")
	unitFormat     = newFormat(`[A-Za-z0-9][A-Za-z0-9@._-]*`, "the name of a systemd unit")
	variableFormat = newFormat(`[A-Z][A-Z0-9_]*`, "the name of a variable, in capitals")
)

func (l *loader) checkFormat(path, value string, f format) {
	if !f.pattern.MatchString(value) {
		l.errorf(path, "must be %s (was %q)", f.want, model.Clip(value))
	}
}

func checkChoice[T comparable](l *loader, path string, value T, choices ...T) {
	if !slices.Contains(choices, value) {
		l.errorf(path, "must be %s (was %q)", input.Alternatives(choices), model.Clip(fmt.Sprint(value)))
	}
}

// require notes a value that is missing. The field's rule has checked one that is there.
func require[T comparable](l *loader, path string, value T, example string) {
	if value == *new(T) {
		l.errorf(path, "is missing; set it to a value such as %s", example)
	}
}

func (l *loader) checkRange(path string, value, least, most int) {
	if value < least || value > most {
		l.errorf(path, "must be %d to %d (was %d)", least, most, value)
	}
}

// checkSecret checks a reference to a secret.
func (l *loader) checkSecret(path, name, secretType string) {
	if l.kind.spec.Secrets[name].Type != secretType {
		l.errorf(path, "must name a secret of the type %s (was %q)", secretType, model.Clip(name))
	}
}

// checkKind checks and compiles everything but the roles.
func (l *loader) checkKind() {
	s := &l.kind.spec
	l.checkFormat("type", string(s.Type), typeFormat)
	l.checkFormat("endpoint.scheme", s.Endpoint.Scheme, schemeFormat)
	require(l, "endpoint.port", s.Endpoint.Port, "443")
	checkBackups(l, s.Backups)
	l.checkScript("endpoint.check", "check", s.Endpoint.Check)
	l.checkScript("endpoint.quorum", "check", s.Endpoint.Quorum)
	l.checkScript("egress.ready", "check", s.Egress.Ready)
	for i, unit := range s.Egress.Services {
		l.checkFormat(fmt.Sprint("egress.services.", i), unit, unitFormat)
	}
	if s.Egress.Runtime != "" {
		l.checkFormat("egress.runtime", s.Egress.Runtime, unitFormat)
	}
	if s.Egress.AuthFile != "" {
		l.checkFormat("egress.authFile", s.Egress.AuthFile, pathFormat)
	}
	if o := s.Overlay; o != nil {
		require(l, "overlay.port", o.Port, "4789")
		if !isOverlayRange(o.Range) {
			l.errorf("overlay.range", "must be a range of IPv4 addresses of /%d to /%d (was %q)", overlayBits, networkBits, model.Clip(o.Range))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Secrets)) {
		l.checkFormat("secrets."+name, name, nameFormat)
		require(l, "secrets."+name, s.Secrets[name].Type, secretPassword)
	}
	l.checkSecret("secrets."+secretCA, secretCA, secretCA)
	l.checkSettings()
	l.checkSeries()
	l.checkConditions()
	l.checkAccess()
}

func (l *loader) checkSettings() {
	const maxSettings = 64
	all := l.kind.spec.Settings
	if len(all) > maxSettings {
		l.errorf("settings", "has %d items, and the limit is %d", len(all), maxSettings)
	}
	for i, s := range all {
		path := fmt.Sprint("settings.", i)
		l.checkFormat(path+".name", s.Name, settingFormat)
		if slices.ContainsFunc(all[:i], func(o model.ClusterSetting) bool { return shouted(o.Name) == shouted(s.Name) }) {
			l.errorf(path+".name", "another setting has the name %s", s.Name)
		}
		if _, err := regexp.Compile(s.Pattern); err != nil {
			l.errorf(path+".pattern", "%v", err)
		} else if _, err := parseSetting(s, s.Default); err != nil {
			l.errorf(path+".default", "%v", err)
		}
	}
}

func (l *loader) checkConditions() {
	for i, c := range l.kind.spec.Conditions {
		l.checkFormat(fmt.Sprint("conditions.", i, ".type"), c.Type, wordFormat)
		if c.Sound != "" && len(c.Cases) > 0 {
			l.errorf(fmt.Sprint("conditions.", i), "the script review decides a condition with sound; remove the cases")
		}
		for j, one := range c.Cases {
			path := fmt.Sprint("conditions.", i, ".cases.", j)
			require(l, path+".status", one.Status, "True")
			l.checkFormat(path+".reason", one.Reason, wordFormat)
			l.compile(path+".when", condition(one.When), withoutSecrets)
			l.compile(path+".message", one.Message, withoutSecrets)
		}
	}
}

func (l *loader) checkAccess() {
	a := l.kind.spec.Access
	if a.Credential == credentialToken {
		l.checkSecret("access.issuer", a.Issuer, secretSigningKey)
	} else {
		l.checkSecret("access.issuer", a.Issuer, secretCA)
	}
	l.kind.lifetime, _ = input.Duration(a.Lifetime) // its rule has checked it
	l.compile("access.name", a.Name, withoutSecrets)
	for _, name := range slices.Sorted(maps.Keys(a.Env)) {
		l.checkFormat("access.env."+name, name, variableFormat)
		l.compile("access.env."+name, a.Env[name], withSecrets)
	}
	for _, name := range slices.Sorted(maps.Keys(a.Files)) {
		l.checkFormat("access.files."+name, name, nameFormat)
		l.compile("access.files."+name, a.Files[name], withSecrets)
	}
	if a.LoginPath != "" && !strings.ContainsAny(a.LoginPath[:1], "/?") {
		l.errorf("access.loginPath", "must start with / or ?")
	}
	if len(a.Client.DefaultArguments) > 0 && len(a.Client.Command) == 0 {
		l.errorf("access.client", "needs a command, such as [psql]")
	}
	if login := a.Login; login != nil {
		l.checkFormat("access.login.field", login.Field, nameFormat)
		l.checkFormat("access.login.variable", login.Variable, variableFormat)
		l.compile("access.login.body", login.Body, withSecrets)
		if !strings.HasPrefix(login.Path, "/") || l.kind.spec.Endpoint.Scheme != "https" {
			l.errorf("access.login.path", "must start with /, and the endpoint's scheme must be https")
		}
	}
}

// checkScript checks and compiles a script, which may be nil. key says what it is for.
func (l *loader) checkScript(path, key string, s *script) {
	if s == nil {
		return
	}
	l.compileScript(path, s)
	if s.HTTP != "" && key != "ready" {
		l.errorf(path+".http", "only ready can be a URL; use run")
	}
	if s.Args != "" && key == "space" {
		l.errorf(path+".args", "the only argument of space is the disk's level; use variables")
	}
	if s.Pattern != "" && key != "invite" {
		l.errorf(path+".pattern", "only invite has a pattern")
	}
	if s.Stdin != "" && slices.Contains([]string{"ready", "check", "survey", "complete", "rejoin", "space", "duty", "metrics", "missing", "workloads", "import", "fewest"}, key) {
		l.errorf(path+".stdin", "%s has no stdin of its own; read secrets from files", key)
	}
}
