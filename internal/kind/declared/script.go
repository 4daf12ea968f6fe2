package declared

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/plan"
)

const defaultTimeout = 120 // seconds

// script is shell code that a node runs.
type script struct {
	Run     string `yaml:"run"`
	Title   string `yaml:"title"`
	Timeout int    `yaml:"timeout"`
	Args    string `yaml:"args"`
	Stdin   string `yaml:"stdin"`
	HTTP    string `yaml:"http"`
	Pattern string `yaml:"pattern"`

	shell, text string
	// variables are those that text mentions, sorted.
	variables []string
	pattern   *regexp.Regexp
}

// UnmarshalYAML reads the short form.
func (s *script) UnmarshalYAML(n *yaml.Node) error { return n.Decode(&s.Run) }

var (
	scriptName = regexp.MustCompile(`^(\./)?(scripts/\S+|[^\s/]+\.sh)$`)
	include    = regexp.MustCompile(`^\s*(?:\.|source) +(?:\./)?(scripts/\S+)\s*$`)
	// header matches the comments at the top of a file. They stay out of plans, so that rewording
	// them repeats no step.
	header = regexp.MustCompile(`\A(#.*\n|\n)*`)
	// expansion matches where a line uses variables. In arithmetic they need no dollar sign.
	expansion = regexp.MustCompile(`\$\(\(.*\)\)|\$\{?\w+`)
	mention   = regexp.MustCompile(`\b(PLEIAD_[A-Z0-9_]+)`)
)

// compileScript reads a script's code. path is its place in kind.yaml.
func (l *loader) compileScript(path string, s *script) {
	s.shell = "sh"
	here := func(_ int, format string, args ...any) { l.errorf(path, format, args...) }
	switch name := scriptName.FindStringSubmatch(s.Run); {
	case (s.Run == "") == (s.HTTP == ""):
		l.errorf(path, "set either run or http")
	case name != nil:
		if first, _, _ := strings.Cut(l.files[name[2]], "\n"); strings.HasPrefix(first, "#!") && strings.HasSuffix(first, "bash") {
			s.shell = "bash"
		}
		s.text = l.expand(s, ". "+name[2], here, nil)
		if !strings.HasPrefix(name[2], "scripts/") {
			l.errorf(path, "scripts must be in the folder scripts/ (was %q)", s.Run)
		}
	case s.Run != "":
		s.text = "set -e\n" + l.expand(s, s.Run, here, nil)
	}
	slices.Sort(s.variables)
	s.variables = slices.Compact(s.variables)

	l.compile(path+".title", s.Title, withoutSecrets)
	l.compile(path+".args", s.Args, withoutSecrets)
	l.compile(path+".http", s.HTTP, withoutSecrets)
	l.compile(path+".stdin", s.Stdin, withSecrets)
	var err error
	if s.pattern, err = regexp.Compile(`^\s*(?:` + cmp.Or(s.Pattern, `(?s:\S.*)`) + `)\s*$`); err != nil {
		l.errorf(path+".pattern", "%v", err)
	}
	if s.Timeout < 0 || s.Timeout > 86400 {
		l.errorf(path+".timeout", "must be 1 to 86400 seconds (was %d)", s.Timeout)
	}
}

// expand returns code with the files that it includes, and notes its variables in s. fail reports
// a problem in a line of the code, and parents are the files that are being included.
func (l *loader) expand(s *script, code string, fail func(line int, format string, args ...any), parents []string) string {
	lines := strings.Split(strings.TrimRight(code, "\n"), "\n")
	for i, line := range lines {
		for _, found := range mention.FindAllStringSubmatch(strings.Join(expansion.FindAllString(line, -1), " "), -1) {
			if l.kind.variables[found[1]] == nil {
				fail(i, "unknown variable %s; /manual/reference/kind-scripts on the server lists those that Pleiad sets", found[1])
				continue
			}
			s.variables = append(s.variables, found[1])
		}
		found := include.FindStringSubmatch(line)
		if found == nil {
			continue
		}
		name := found[1]
		content, exists := l.files[name]
		switch {
		case !exists:
			fail(i, "the folder has no file %s", name)
		case slices.Contains(parents, name):
			fail(i, "%s includes itself", name)
		default:
			skipped := header.FindString(content)
			lines[i] = l.expand(s, content[len(skipped):], func(line int, format string, args ...any) {
				l.add(fmt.Errorf("%s:%d: %s", name, 1+strings.Count(skipped, "\n")+line, fmt.Sprintf(format, args...)))
			}, append(slices.Clip(parents), name))
		}
	}
	return strings.Join(lines, "\n")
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
