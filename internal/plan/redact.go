package plan

import (
	"regexp"
	"slices"
	"strings"
)

// secretLine matches a token on a line of its own, and the lines of a key in PEM.
var secretLine = regexp.MustCompile(`(?m)^[A-Za-z0-9+/_-]{20,}=*$`)

// Secrets returns the tokens and the lines of the keys in a plan's private files.
func (p Plan) Secrets() (all []string) {
	for _, s := range p.Steps {
		for _, f := range s.Files {
			if strings.HasSuffix(f.Mode, "0") {
				all = append(all, secretLine.FindAllString(string(f.Content), -1)...)
			}
		}
	}
	return all
}

// HasExcerpts reports whether a report has errors or logs, which users will see.
func (r *Report) HasExcerpts() bool { return len(r.excerpts()) > 0 }

// Redact removes secrets from a report's errors and logs.
func (r *Report) Redact(secrets []string) {
	var pairs []string
	for _, secret := range secrets {
		if secret != "" {
			pairs = append(pairs, secret, "[secret]")
		}
	}
	replacer := strings.NewReplacer(pairs...)
	for _, text := range r.excerpts() {
		*text = replacer.Replace(*text)
	}
}

func (r *Report) excerpts() []*string {
	all := []*string{&r.Refused}
	for i := range r.Results {
		all = append(all, &r.Results[i].Error, &r.Results[i].LogTail)
	}
	for i := range r.Observed {
		all = append(all, &r.Observed[i].Error)
	}
	return slices.DeleteFunc(all, func(text *string) bool { return *text == "" })
}
