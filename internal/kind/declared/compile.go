package declared

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/shellcode"
)

var (
	// header matches the comments at the top of a file. They stay out of plans, so that rewording
	// them repeats no step.
	header = regexp.MustCompile(`\A(#.*\n|\n)*`)
	// expansion matches where a line uses variables. In arithmetic they need no dollar sign.
	expansion = regexp.MustCompile(`\$\(\(.*\)\)|\$\{?\w+`)
	mention   = regexp.MustCompile(`\b(PLEIAD_[A-Z0-9_]+)`)
)

// fragment is the code in kind.yaml, or in one file, that is part of a script.
type fragment struct {
	file, code string // file is empty for kind.yaml
}

// compiler assembles one script from its fragments.
type compiler struct {
	loader *loader
	script *script
}

// compileScript reads a script's code. path is its place in kind.yaml.
func (l *loader) compileScript(path string, s *script) {
	s.shell, s.path, s.main = "sh", path, l.origin.scriptFile(s.Run)
	l.kind.scripts = append(l.kind.scripts, s)
	c := compiler{l, s}
	switch {
	case (s.Run == "") == (s.HTTP == ""):
		l.errorf(path, "set either run or http")
	case s.main != "" && !strings.HasPrefix(s.main, "scripts/"):
		l.errorf(path, "scripts must be in the folder scripts/ (was %q)", s.Run)
	case s.main != "":
		s.text = c.expand(fragment{code: ". " + s.main}, nil)
	case s.Run != "":
		s.text = "set -e\n" + c.expand(fragment{code: s.Run}, nil)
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
}

// failf notes a problem in a line of a fragment, counted from 1.
func (c *compiler) failf(f fragment, line int, format string, args ...any) {
	c.loader.add(c.loader.kind.errorIn(c.script, f, line, fmt.Sprintf(format, args...)))
}

func (k *Kind) errorIn(s *script, f fragment, line int, problem string) error {
	if f.file == "" {
		return k.source.Errorf(s.path, "%s", problem)
	}
	return fmt.Errorf("%s:%d: %s", f.file, line, problem)
}

// expand returns a fragment's code with the files that it includes. parents are the files that are being included.
func (c *compiler) expand(f fragment, parents []string) string {
	interpreter, err := c.loader.origin.interpreter(f.code, f.file != "" && f.file == c.script.main)
	if err != nil {
		c.failf(f, 1, "%v", err)
		return ""
	}
	c.script.fragments = append(c.script.fragments, f)
	if interpreter.Bash {
		c.script.shell = "bash"
	}
	var skipped string
	if f.file != "" {
		skipped = header.FindString(f.code)
	}
	lines, first := strings.Split(strings.TrimRight(f.code[len(skipped):], "\n"), "\n"), 1+strings.Count(skipped, "\n")
	for i, line := range lines {
		c.noteVariables(f, first+i, line)
		name := c.loader.origin.includedFile(line)
		switch content, exists := c.loader.files[name]; {
		case name == "":
		case !exists && !plainInclude.MatchString(line) && shellcode.ChangesDirectory(f.code): // a file of the node
		case !exists:
			c.failf(f, first+i, "the folder has no file %s", name)
		case slices.Contains(parents, name):
			c.failf(f, first+i, "%s includes itself", name)
		default:
			lines[i] = c.expand(fragment{name, content}, append(slices.Clip(parents), name))
		}
	}
	if f.file == c.script.main && interpreter.Options != "" {
		lines = slices.Insert(lines, 0, "set "+interpreter.Options)
	}
	return strings.Join(lines, "\n")
}

func (c *compiler) noteVariables(f fragment, number int, line string) {
	for _, name := range mentionedVariables(line) {
		switch {
		case c.loader.kind.variables[name] != nil:
			c.script.variables = append(c.script.variables, name)
		case slices.Contains(mentionedVariables(shellcode.WithoutComment(f.code, number)), name):
			c.failf(f, number, "unknown variable %s; /manual/reference/kind-scripts on the server lists those that Pleiad sets", name)
		}
	}
}

func mentionedVariables(line string) []string {
	return mention.FindAllString(strings.Join(expansion.FindAllString(line, -1), " "), -1)
}
