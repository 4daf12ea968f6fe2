package declared

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

const defaultTimeout = 120 // seconds

// script is shell code that a node runs.
type script struct {
	Run     string `yaml:"run" input:"text" short:"true"`
	Title   string `yaml:"title" input:"text ..255"`
	Timeout int    `yaml:"timeout" input:"seconds 0..86400"`
	Args    string `yaml:"args" input:"text"`
	Stdin   string `yaml:"stdin" input:"text"`
	HTTP    string `yaml:"http" input:"text"`
	Pattern string `yaml:"pattern" input:"text"`

	// path is the script's place in kind.yaml, and main is the file that it names there, if any.
	path, main  string
	fragments   []fragment
	shell, text string
	// variables are those that text mentions, sorted.
	variables []string
	pattern   *regexp.Regexp
}

// argv returns the command line of a script, which needs env.
func (s *script) argv(in scope) []string {
	return append([]string{s.shell, "-c", s.text, s.shell}, strings.Fields(in.render(s.Args))...)
}

func (s *script) env(in scope) (env []string) {
	for _, name := range s.variables {
		env = append(env, name+"="+in.kind.variables[name](in))
	}
	return env
}

// exec returns a command line that sets the script's variables itself, for probes and observations.
func (s *script) exec(in scope) []string {
	if len(s.variables) == 0 {
		return s.argv(in)
	}
	return slices.Concat([]string{"env"}, s.env(in), s.argv(in))
}

// code returns the script with its variables and arguments, as code for sh.
func (s *script) code(in scope) string {
	if s.shell == "sh" && s.Args == "" && len(s.variables) == 0 {
		return s.text
	}
	return s.execLine(in)
}

// execLine returns a command of sh that replaces the shell with the script.
func (s *script) execLine(in scope) string {
	code := "exec"
	for _, word := range s.exec(in) {
		code += " " + quote(word)
	}
	return code
}

// step returns the step that runs a script, with a default title. A nil script does nothing.
func (s *script) step(in scope, id, title string) plan.Step {
	if s == nil {
		return plan.Step{ID: id, Title: title, Command: &plan.Command{Argv: []string{"true"}}}
	}
	c := &plan.Command{Argv: s.argv(in), Env: s.env(in), TimeoutSeconds: cmp.Or(s.Timeout, defaultTimeout)}
	if s.Stdin != "" {
		c.Stdin = []byte(in.renderSecret(s.Stdin))
	}
	return plan.Step{ID: id, Title: cmp.Or(in.render(s.Title), title), LogUnits: in.logs, Command: c}
}

// probe returns the step that repeats a script until it succeeds.
func (s *script) probe(in scope, id, title string) plan.Step {
	p := &plan.Probe{TimeoutSeconds: cmp.Or(s.Timeout, defaultTimeout)}
	if s.HTTP != "" {
		p.HTTP = s.request(in)
	} else {
		p.Exec, p.IntervalMillis = s.exec(in), 500
	}
	return plan.Step{ID: id, Title: cmp.Or(in.render(s.Title), title), LogUnits: in.logs, Probe: p}
}

// request returns the request of a script that is a URL.
func (s *script) request(in scope) *plan.HTTPProbe {
	r := &plan.HTTPProbe{URL: in.render(s.HTTP)}
	if all := in.kind.role(in.Node.Role).Certificates; len(all) > 0 {
		r.CAFile, r.CertFile, r.KeyFile = all[0].Dir+"/"+caFile, all[0].Dir+"/"+certificateFile, all[0].Dir+"/"+keyFile
	}
	return r
}

// test returns a command line that does what one attempt of the script's probe does.
func (s *script) test(in scope) []string {
	if s.HTTP == "" {
		return s.exec(in)
	}
	r := s.request(in)
	argv := []string{"curl", "--silent", "--fail", "--noproxy", "*", r.URL}
	if r.CAFile != "" {
		argv = append(argv, "--cacert", r.CAFile, "--cert", r.CertFile, "--key", r.KeyFile)
	}
	return argv
}

// shell returns the command line of one of this package's own scripts.
func shell(text string, args ...string) []string {
	return append([]string{"sh", "-c", header.ReplaceAllString(text, ""), "sh"}, args...)
}
