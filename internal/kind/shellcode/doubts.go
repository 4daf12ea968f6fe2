package shellcode

import (
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// onlyInBash matches the commands that Debian's sh does not know, or reads differently.
var onlyInBash = regexp.MustCompile(`^(?:(\[\[|source|declare|typeset|let|mapfile|readarray|shopt|pushd|popd|echo -e|read -r?a)(?: |$)|(?:\[|test) .* (==) |set .*(pipefail))`)

// Bashisms returns the uses of bash's commands in code for sh.
func Bashisms(code string) (mistakes []Mistake) {
	for _, c := range Commands(code, false) {
		if found := onlyInBash.FindStringSubmatch(strings.Join(c.Words, " ")); found != nil {
			mistakes = append(mistakes, Mistake{c.Line, "sh does not have " + strings.Join(found[1:], "") + "; start the script with #!/bin/bash", false})
		}
	}
	return mistakes
}

var stopsAtFailure = regexp.MustCompile(`^set (.* )?(-[a-zA-Z]*e|-o errexit)`)

// IgnoresFailure reports whether a script goes on after one of its programs has failed.
func IgnoresFailure(code string, bash bool) bool {
	commands := Commands(code, bash)
	if slices.ContainsFunc(commands, func(c Command) bool { return stopsAtFailure.MatchString(strings.Join(c.Words, " ")) }) {
		return false
	}
	return slices.ContainsFunc(commands, func(c Command) bool { return !c.last && !c.Handled && !slices.Contains(builtins, c.Words[0]) })
}

var failure = regexp.MustCompile(`^(exit [1-9]\d*|false)$`)

// AlwaysFails reports whether no run of a script can succeed.
func AlwaysFails(code string, bash bool) bool {
	for _, c := range Commands(code, bash) {
		ends := slices.Contains([]string{"exit", "exec", "return", "trap"}, c.Words[0])
		switch fails := failure.MatchString(strings.Join(c.Words, " ")); {
		case fails && c.Certain && (ends || c.last):
			return true
		case ends && !fails:
			return false
		}
	}
	return false
}

var (
	builtins = strings.Fields(`. : [ [[ alias bg bind break builtin caller cd chdir command compgen complete compopt continue declare dirs disown
		echo enable eval exec exit export false fc fg getopts hash help history jobs kill let local logout mapfile popd printf pushd pwd read
		readarray readonly return set shift shopt source suspend test times trap true type typeset ulimit umask unalias unset wait`)
	programName = regexp.MustCompile(`^(/[\w./+-]+|\w[\w.+-]*)$`)
)

// Programs returns the commands of a script that start a program whose name is fixed.
func Programs(code string, bash bool) (programs []Command) {
	known := slices.Clone(builtins)
	if file, err := parse(code, bash); err == nil {
		each(file, func(f *syntax.FuncDecl) { known = append(known, f.Name.Value) })
	}
	for _, c := range Commands(code, bash) {
		c.Words = withoutWrapper(c.Words)
		if programName.MatchString(c.Words[0]) && !slices.Contains(known, c.Words[0]) {
			programs = append(programs, c)
		}
	}
	return programs
}

var wrapper = regexp.MustCompile(`^(exec|(timeout|retry) \d+[smh]?|runuser -u \S+ --) `)

func withoutWrapper(words []string) []string {
	if n := strings.Count(wrapper.FindString(strings.Join(words, " ")), " "); n > 0 && n < len(words) {
		return withoutWrapper(words[n:])
	}
	return words
}
