// Package mask removes secrets from text that people will read, such as logs.
//
// It finds the secrets that it is told, and those with a typical shape. It cannot find others, such as
// a password that an application logs without a label. The package is pure.
package mask

import (
	"cmp"
	"encoding/base64"
	"regexp"
	"slices"
	"strings"
)

// Mark stands in place of a secret.
const Mark = "[secret]"

// label matches the names of values that are secrets. "secret" is not among them, because Kubernetes
// logs the names of its Secrets that way.
const label = `(?:password|passwd|token|(?:secret|api|private)[_-]?key)`

// replacement keeps the groups of a shape: the text before the secret, and that after it.
const replacement = "${1}" + Mark + "${2}"

// privateKey is the only shape that spans lines.
var privateKey = regexp.MustCompile(`(?s)(-----BEGIN [A-Z ]*PRIVATE KEY-----).*?(-----END [A-Z ]*PRIVATE KEY-----|$)`)

// hints are in lower case, and each match of a shape has one. Other lines skip the slow shapes.
var hints = []string{"eyj", "swmtkn", "@", "bearer", "basic", "passw", "token", "key"}

var shapes = []*regexp.Regexp{
	regexp.MustCompile(`()\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]{8,}()`), // JSON Web Token
	regexp.MustCompile(`(SWMTKN-)[\w-]+()`),                        // joins a swarm
	regexp.MustCompile(`(://[^\s:/@"]*:)[^\s/"]+(@)`),
	regexp.MustCompile(`(?i)(\bbearer |authorization: basic )[\w.~+/=-]{16,}()`),
	regexp.MustCompile(`(?i)(\bpassword\s+E?')(?:[^'\n]|'')*(')`), // SQL
	regexp.MustCompile(`(?i)(` + label + `(?:\\?": ?|=)\\?")[^"\\\n]+()`),
	regexp.MustCompile(`(?i)(` + label + `=')[^'\n]+()`),
	regexp.MustCompile(`(?i)(` + label + `=)[^\s"'\\&]+()`),
}

var secretName = regexp.MustCompile(`(?i)` + label + `$`)

// Masker masks a set of secrets. It is safe for concurrent use.
type Masker struct{ known *strings.Replacer }

// New returns a Masker for secrets, and for their encodings in Base64.
func New(secrets []string) Masker {
	var all []string
	for _, secret := range secrets {
		if secret != "" {
			all = append(all, secret, base64.RawStdEncoding.EncodeToString([]byte(secret)))
		}
	}
	// The longest comes first, or a secret that starts with another one would keep its end.
	slices.SortFunc(all, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	var pairs []string
	for _, secret := range all {
		pairs = append(pairs, secret, Mark)
	}
	return Masker{strings.NewReplacer(pairs...)}
}

// Text masks the secrets in whole lines.
func (m Masker) Text(text string) string {
	var out strings.Builder
	for line := range strings.Lines(privateKey.ReplaceAllString(m.known.Replace(text), replacement)) {
		if hasHint(strings.ToLower(line)) {
			for _, shape := range shapes {
				line = shape.ReplaceAllString(line, replacement)
			}
		}
		out.WriteString(line)
	}
	return out.String()
}

func hasHint(line string) bool {
	return slices.ContainsFunc(hints, func(hint string) bool { return strings.Contains(line, hint) })
}

// JSON masks the strings in a decoded JSON document, in place, and returns it.
func (m Masker) JSON(document any) any {
	switch v := document.(type) {
	case string:
		return m.Text(v)
	case []any:
		for i, element := range v {
			v[i] = m.JSON(element)
		}
	case map[string]any:
		for name, value := range v {
			if _, isText := value.(string); isText && secretName.MatchString(name) {
				value = Mark
			}
			v[name] = m.JSON(value)
		}
	}
	return document
}

// secretLine matches a token on a line of its own, and the lines of a key in PEM.
var secretLine = regexp.MustCompile(`(?m)^[A-Za-z0-9+/_-]{20,}=*$`)

// Lines returns the lines of a private file that look like a token or a part of a key.
func Lines(content string) []string { return secretLine.FindAllString(content, -1) }
