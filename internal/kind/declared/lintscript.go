package declared

import (
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind/shellcode"
)

var (
	templateField = regexp.MustCompile(`\{\{-? *(?:\w+ )?(\.(?:Node|Subject|Leader)\.(?:Name|Address|Role|Number)|\.(?:Cluster|Settings|Nodes|Members)\.\w+|\.Secret\b)`)
	anyVariable   = regexp.MustCompile(`\$\{?([A-Z]{5,7}_[A-Z_]+)`)
	// observing matches the scripts that report through their output, and so must go on after a failure.
	observing     = regexp.MustCompile(`\.(check|survey|duty|metrics|missing|review)$`)
	aboutBackup   = regexp.MustCompile(`\.(backup|unpack|restore|beforeTest|testRestore)$`)
	aboutRecovery = regexp.MustCompile(`\.(revive|rehearse|convert)$`)
)

func (l *linter) script(s *script) {
	bash := s.shell == "bash"
	for _, f := range s.fragments {
		note := func(certain bool, line int, problem string) { l.add(certain, l.kind.errorIn(s, f, line, problem)) }
		for i, line := range strings.Split(f.code, "\n") {
			if _, problem := l.line(s, f, line); problem == "" {
				continue
			}
			if certain, problem := l.line(s, f, shellcode.WithoutComment(f.code, i+1)); problem != "" {
				note(certain, i+1, problem)
			}
		}
		for _, m := range l.shellMistakes(s, f) {
			note(m.Certain, m.Line, m.Problem)
		}
		switch {
		case f.file != s.main, observing.MatchString(s.path), strings.HasSuffix(s.path, ".mayRestart"):
		case shellcode.AlwaysFails(s.text, bash):
			note(!strings.HasSuffix(s.path, ".drain"), 1, "this script always fails; complete it, or remove it") // a drain may insist on --force
		case shellcode.IgnoresFailure(s.text, bash) && !strings.Contains(f.code, "without set -e"):
			note(doubt, 1, `the script goes on after a command has failed; start it with "set -e", or say in a comment why it runs "without set -e"`)
		}
	}
}

func (l *linter) shellMistakes(s *script, f fragment) []shellcode.Mistake {
	inFolder := func(name string) bool { return name != f.file && l.kind.files[name] != "" }
	mistakes := shellcode.StrayPaths(f.code, shellcode.ChangesDirectory(s.text), inFolder)
	if s.shell != "bash" {
		mistakes = append(mistakes, shellcode.Bashisms(f.code)...)
	}
	lines := strings.Split(f.code, "\n")
	mistakes = slices.DeleteFunc(mistakes, func(m shellcode.Mistake) bool { return include.MatchString(lines[m.Line-1]) })
	return append(mistakes, shellcode.SyntaxErrors(f.code, s.shell == "bash")...)
}

// line returns what is wrong with one line of a script, or "".
func (l *linter) line(s *script, f fragment, text string) (certain bool, problem string) {
	if field := firstGroup(templateField, text); field != "" {
		return doubt, "a script is not a template, so {{" + field + "}} stays as it is; use a variable such as $PLEIAD_NAME, or args"
	}
	for _, found := range anyVariable.FindAllStringSubmatch(text, -1) {
		prefix, rest, _ := strings.Cut(found[1], "_")
		if _, similar := input.Closest(prefix, []string{variablePrefix}); similar && prefix+"_" != variablePrefix {
			return doubt, "Pleiad does not set $" + found[1] + "; did you mean $" + variablePrefix + rest + "?"
		}
	}
	for _, name := range mentionedVariables(text) {
		switch short := strings.TrimPrefix(name, variablePrefix); {
		case strings.Contains(text, "${"+name+":"): // the script expects that it may be empty
		case strings.HasPrefix(short, "SUBJECT_") && !l.serves(s, f, aboutSubject):
			return f.file == s.main, name + " is empty here, because only drain, demote, forget, return, bequeath and inherit have a subject; use a variable without SUBJECT_"
		case short == "RESTORE_ID" && l.serves(s, f, aboutRecovery):
		case slices.Contains([]string{"BACKUP_ID", "BACKUP_BASE", "RESTORE_ID", "RESTORE_TIME"}, short) && !l.serves(s, f, aboutBackup):
			return doubt, name + " is empty outside backup, unpack and restore; remove it"
		}
	}
	return doubt, ""
}

// serves reports whether a fragment of s is part of any script whose place matches.
func (l *linter) serves(s *script, f fragment, place *regexp.Regexp) bool {
	return slices.ContainsFunc(l.kind.scripts, func(other *script) bool {
		return place.MatchString(other.path) && (other == s || f.file != "" && slices.Contains(other.fragments, f))
	})
}
