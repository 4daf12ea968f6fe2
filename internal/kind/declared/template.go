package declared

import (
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"github.com/pleiad/pleiad/internal/input"
)

const (
	templateDir = "templates/"
	maxRendered = 1 << 20 // bytes
)

// functions compute only from their arguments, so a template reaches nothing outside its scope.
var functions = template.FuncMap{
	"json": func(v any) (string, error) {
		b, err := json.Marshal(v)
		return string(b), err
	},
	"quote":  func(v any) string { return quote(fmt.Sprint(v)) },
	"join":   func(separator string, items []string) string { return strings.Join(items, separator) },
	"base64": func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) },
	"hex":    func(s string) string { return hex.EncodeToString([]byte(s)) },
	"sha1": func(s string) string {
		sum := sha1.Sum([]byte(s))
		return string(sum[:])
	},
	"sha256": digest,
	"uuid":   uuid,
	"keytab": newKeytab,
	"add":    func(a, b int) int { return a + b },
	"div":    func(a, b int) int { return a / b }, // the template package reports a division by zero
	"mul":    func(a, b int) int { return a * b },
	"megabytes": func(size string) (int, error) {
		bytes, err := input.Size(size, input.MB)
		return int(bytes / input.MB), err
	},
	"min":      func(a, b int) int { return min(a, b) },
	"majority": func(n int) int { return n/2 + 1 },
}

func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

func digest(s string) string {
	sum := sha256.Sum256([]byte(s))
	return string(sum[:])
}

// uuid returns a UUID of version 4 whose bits come from a text.
func uuid(s string) string {
	b := []byte(digest(s))
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

// Whether a template may use secrets.
const (
	withSecrets    = true
	withoutSecrets = false
)

// use is a place in kind.yaml that has a template, or names one.
type use struct {
	path, source string
	secrets      bool
}

// compile parses the template at a path in kind.yaml. Its source is its text, or the name of a file.
func (l *loader) compile(path, source string, secrets bool) {
	k := l.kind
	switch _, exists := l.files[source]; {
	case isFile(source) && !exists:
		l.errorf(path, "the folder has no file %s", source)
		return
	case !isFile(source) && !strings.Contains(source, "{{"):
		return
	case k.templates[source] == nil && !isFile(source):
		t, err := l.root.New(path).Parse(source)
		if err != nil {
			l.add(k.explain(err))
			return
		}
		k.templates[source] = t
	}
	k.uses = append(k.uses, use{path, source, secrets})
}

func isFile(source string) bool {
	return strings.HasPrefix(source, templateDir) && !strings.ContainsAny(source, " \n{")
}

// condition returns the template that prints something if a condition holds.
func condition(when string) string {
	if when == "" {
		return "true"
	}
	return "{{if " + when + "}}true{{end}}"
}

// execute renders a compiled template. Any other source stands for itself.
func (k *Kind) execute(source string, in scope) (string, error) {
	t := k.templates[source]
	if t == nil {
		return source, nil
	}
	var out limitedText
	if err := t.Execute(&out, in); err != nil {
		if out.Len() > maxRendered {
			err = fmt.Errorf("template: %s:1: %w", t.Name(), err)
		}
		return "", k.explain(err)
	}
	return out.String(), nil
}

type limitedText struct{ strings.Builder }

func (w *limitedText) Write(p []byte) (int, error) {
	if w.Builder.Write(p); w.Len() > maxRendered {
		return 0, fmt.Errorf("the result is longer than %d bytes", maxRendered)
	}
	return len(p), nil
}

var (
	templateError = regexp.MustCompile(`(?s)^template: (.+?):(\d+)(?::\d+)?: (?:executing "[^"]*" )?(.*)$`)
	goType        = regexp.MustCompile(` in type \S+`)
)

// explain gives an error of package template the form FILE:LINE: CAUSE.
func (k *Kind) explain(err error) error {
	found := templateError.FindStringSubmatch(err.Error())
	if found == nil {
		return err
	}
	name, line, cause := found[1], found[2], goType.ReplaceAllString(found[3], "")
	if strings.HasPrefix(cause, "function ") {
		cause += "; in addition to Go's own, there are " + strings.Join(slices.Sorted(maps.Keys(functions)), ", ")
	}
	if strings.HasPrefix(name, templateDir) {
		return fmt.Errorf("%s:%s: %s", name, line, cause)
	}
	return k.source.Errorf(name, "%s", cause)
}
