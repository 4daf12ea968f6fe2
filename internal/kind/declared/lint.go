package declared

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind/firewall"
)

// Remark is about a kind that loads, but will probably not work. Its error names a file and a line.
type Remark struct {
	Err error
	// Certain is false if the author may have meant it.
	Certain bool
}

// Whether a remark is certain.
const (
	mistake = true
	doubt   = false
)

type linter struct {
	kind    *Kind
	remarks []Remark
}

// Lint finds the mistakes that Load must accept, because earlier releases did. names are the words of the
// recipe and of its files, among which it expects the kind's users and units.
func Lint(k *Kind, names []string) []Remark {
	l := &linter{kind: k}
	l.endpoint()
	l.access()
	l.templates()
	l.unusedFiles()
	l.nearMisses(names)
	for i := range k.spec.Roles {
		l.role(&k.spec.Roles[i])
	}
	for _, s := range k.scripts {
		l.script(s)
	}
	return l.remarks
}

func (l *linter) add(certain bool, err error) {
	if !slices.ContainsFunc(l.remarks, func(r Remark) bool { return r.Err.Error() == err.Error() }) {
		l.remarks = append(l.remarks, Remark{err, certain})
	}
}

func (l *linter) notef(certain bool, path, format string, args ...any) {
	l.add(certain, l.kind.source.Errorf(path, format, args...))
}

// pathOf returns where kind.yaml has a key of a role, which may be among the defaults.
func (r *role) pathOf(key string) string {
	i := slices.IndexFunc(r.kind.spec.Roles, func(other role) bool { return other.Name == r.Name })
	if own := fmt.Sprint("roles.", i, ".", key); r.kind.source.Has(own) || !r.kind.source.Has("defaults."+key) {
		return own
	}
	return "defaults." + key
}

func (l *linter) endpoint() {
	r, e := l.kind.control(), l.kind.spec.Endpoint
	for _, port := range []int{e.Port, e.ReadPort} {
		admits := func(p firewall.Ports) bool { return !p.UDP && p.First <= port && port <= p.Last }
		if port != 0 && !slices.Contains(r.Ports, allPorts) && !slices.ContainsFunc(r.openPorts(), admits) {
			l.notef(mistake, r.pathOf("ports"), "the firewall would keep users from the endpoint's port; add %d", port)
		}
	}
}

var clientFile = regexp.MustCompile(`\{\{ *\.Dir *\}\}/([\w.-]+\.pem)`)

func (l *linter) access() {
	a := l.kind.spec.Access
	written := append(slices.Sorted(maps.Keys(a.Files)), caFile)
	if a.Credential == credentialCertificate {
		written = append(written, certificateFile, keyFile)
	}
	for _, name := range slices.Sorted(maps.Keys(a.Env)) {
		if file := firstGroup(clientFile, a.Env[name]); file != "" && !slices.Contains(written, file) {
			l.notef(mistake, "access.env."+name, "users get no file %s; name %s", file, input.Alternatives(written))
		}
	}
}

// leaderScripts run only in a role that has a leader.
var leaderScripts = strings.Fields("found configure invite revoke complete survey review fewest workloads backup unpack restore")

func (l *linter) role(r *role) {
	if r.Votes && r.hasLeader() && r.Demote == nil && r.Forget == nil {
		l.notef(doubt, r.pathOf("votes"), "a voter that is lost or removed would keep its vote; add demote or forget")
	}
	for key, s := range r.all() {
		addsPart := key == "backup" && isSharded(r)
		if !r.hasLeader() && !addsPart && slices.Contains(leaderScripts, key) && strings.HasPrefix(s.path, "roles.") {
			l.notef(doubt, s.path, "this script never runs; move it to the control plane or the service")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Symptoms)) {
		l.symptom(r, name)
	}
	for _, path := range slices.Sorted(maps.Keys(r.Files)) {
		f := r.Files[path]
		if mode, _ := strconv.ParseUint(f.Mode, 8, 32); mode&0o004 != 0 && l.revealsSecret(f.source()) {
			l.notef(doubt, r.pathOf("files."+path), "every user of the node could read the secret in this file; remove mode, and set owner")
		}
	}
}

var secretUse = regexp.MustCompile(`\.Secrets? "([^"]+)"`)

func (l *linter) revealsSecret(source string) bool {
	return slices.ContainsFunc(secretUse.FindAllStringSubmatch(l.kind.textOf(source), -1), func(found []string) bool {
		t := l.kind.spec.Secrets[found[1]].Type
		return t == secretPassword || t == secretKey
	})
}

// textOf returns the text of a template.
func (k *Kind) textOf(source string) string {
	if isFile(source) {
		return k.files[source]
	}
	return source
}

var word = regexp.MustCompile(`[\w-]+`)

// symptom looks at all roles, which may share their symptoms and differ in their scripts.
func (l *linter) symptom(r *role, name string) {
	path := r.pathOf("symptoms." + name)
	printed := regexp.MustCompile(`(?m)^\s*([^#\s].*?)?\b` + regexp.QuoteMeta(name) + `([^\w-]|$)`)
	if name != seenUnready && l.kind.spec.firstRole(func(r *role) bool { return r.Check != nil && printed.MatchString(r.Check.text) }) == nil {
		l.notef(doubt, path, "no script check has this word, so the symptom never appears; correct it here or there")
	}
	if r.Symptoms[name].Remedy == remedyRejoin && l.kind.spec.firstRole(func(r *role) bool { return r.Rejoin != nil }) == nil {
		l.notef(doubt, path, "the remedy rejoin needs a script of that name; add it, or choose another remedy")
	}
}

var (
	shellVariable = regexp.MustCompile(`\$\{?(PLEIAD_\w+)`)
	userField     = regexp.MustCompile(`\{\{(?:[^}]*[ (])?\$?(\.User\.\w+|\.Login\.\w+|\.Token|\.Certificate|\.Key|\.Dir)\b`)
	subjectField  = regexp.MustCompile(`\{\{[^}]*(\.Subject)\b`)
	aboutSubject  = regexp.MustCompile(`\.(drain|demote|forget|return|bequeath|inherit)(\.\w+)?$`)
)

func (l *linter) templates() {
	for _, u := range l.kind.uses {
		text := l.kind.textOf(u.source)
		if name := firstGroup(shellVariable, text); l.kind.variables[name] != nil {
			l.notef(doubt, u.path, "only scripts get $%s; in a template, write a field such as {{.Node.Address}}", name)
		}
		if field := firstGroup(userField, text); field != "" && !strings.HasPrefix(u.path, "access.") {
			l.notef(doubt, u.path, "%s is empty outside access; remove it", field)
		}
		if subjectField.MatchString(text) && !aboutSubject.MatchString(u.path) {
			l.notef(mistake, u.path, "only drain, demote, forget, return, bequeath and inherit have a subject; use .Node")
		}
	}
}

func (l *linter) unusedFiles() {
	all := strings.Join(slices.Collect(maps.Values(l.kind.files)), "\n")
	for _, name := range slices.Sorted(maps.Keys(l.kind.files)) {
		isNote := strings.HasSuffix(name, ".md") || strings.Contains(strings.ToUpper(name), "README")
		definesParts := strings.HasPrefix(name, templateDir) && strings.Contains(l.kind.files[name], "define ")
		if strings.Contains(name, "/") && !isNote && !definesParts && !strings.Contains(all, name) {
			l.add(doubt, fmt.Errorf("%s:1: nothing uses this file; name it in %s, or remove it", name, specFile))
		}
	}
}

var unitType = regexp.MustCompile(`\.(service|socket|timer|path|mount|automount|swap|target|slice)$`)

// nearMisses finds a user or a unit that the folder spells differently elsewhere. Only the image can prove it wrong.
func (l *linter) nearMisses(names []string) {
	for _, s := range l.kind.scripts {
		names = append(names, word.FindAllString(s.text, -1)...)
	}
	names = slices.Compact(slices.Sorted(slices.Values(append(names, "root"))))
	var needs []Need
	for i := range l.kind.spec.Roles {
		r := &l.kind.spec.Roles[i]
		needs = append(needs, r.needs()...)
		names = append(names, word.FindAllString(strings.Join(slices.Sorted(maps.Keys(r.Files)), " "), -1)...)
	}
	for _, n := range needs {
		stem, _, _ := strings.Cut(unitType.ReplaceAllString(n.Name, ""), "@")
		_, misspelled := input.Closest(path.Ext(stem), []string{".service", ".socket", ".timer"})
		switch {
		case n.Type == NeedUnit && misspelled:
			l.add(mistake, n.At(stem+" has no type that systemd knows; end it with .service"))
		case slices.Contains(names, stem):
		default:
			if meant, found := input.Closest(stem, names); found && len(stem) > 4 && !strings.EqualFold(meant, stem) {
				l.add(doubt, n.At(fmt.Sprintf("nothing else in the folder has the name %s; did you mean %s?", stem, meant)))
			}
		}
	}
}
