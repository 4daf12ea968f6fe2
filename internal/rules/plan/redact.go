package plan

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/base/mask"
)

// Secrets returns the tokens and the lines of the keys in a plan's private files.
func (p Plan) Secrets() (all []string) {
	for _, s := range p.Steps {
		for _, f := range s.Files {
			if strings.HasSuffix(f.Mode, "0") {
				all = append(all, mask.Lines(string(f.Content))...)
			}
		}
	}
	return all
}

// Secrets returns the tokens that a report's commands have printed, such as invitations for other nodes.
func (r *Report) Secrets() (all []string) {
	for _, result := range r.Results {
		for _, word := range strings.Fields(result.Output) {
			all = append(all, mask.Lines(word)...)
		}
	}
	return all
}

// RestartPrefix starts the lines of an observation that quote the log of a program; see package programs.
const RestartPrefix = "restarted "

// HasExcerpts reports whether a report has errors or logs, which users will see.
func (r *Report) HasExcerpts() bool { return len(r.excerpts()) > 0 }

// Redact removes secrets from a report's errors and logs.
func (r *Report) Redact(secrets []string) {
	masker := mask.New(secrets)
	for _, text := range r.excerpts() {
		*text = masker.Text(*text)
	}
}

func (r *Report) excerpts() []*string {
	all := []*string{&r.Refused}
	for i := range r.Results {
		all = append(all, &r.Results[i].Error, &r.Results[i].LogTail)
	}
	for i := range r.Observed {
		all = append(all, &r.Observed[i].Error)
		if strings.Contains("\n"+r.Observed[i].Output, "\n"+RestartPrefix) {
			all = append(all, &r.Observed[i].Output)
		}
	}
	return slices.DeleteFunc(all, func(text *string) bool { return *text == "" })
}
