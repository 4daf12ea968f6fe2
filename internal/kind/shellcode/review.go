package shellcode

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Mistake is a problem in a line of code, counted from 1.
type Mistake struct {
	Line    int
	Problem string
	// Certain is false if the code may work.
	Certain bool
}

func parse(code string, bash bool) (*syntax.File, error) {
	language := syntax.LangPOSIX
	if bash {
		language = syntax.LangBash
	}
	parser := syntax.NewParser(syntax.Variant(language), syntax.KeepComments(true))

	for {
		file, err := parser.Parse(strings.NewReader(code), "")
		refusal, isRefused := errors.AsType[syntax.LangError](err)
		at := refusal.Pos.Offset()
		if !isRefused || !strings.HasPrefix(code[at:], "[[") {
			return file, err
		}

		// To sh, "[[" is only a command, which may never run. Callers take words from their own code, by offset.
		code = code[:at] + "__" + code[at+2:]
	}
}

// each calls visit for the nodes of one type, in the order of the code.
func each[T syntax.Node](root syntax.Node, visit func(T)) {
	syntax.Walk(root, func(n syntax.Node) bool {
		if found, ok := n.(T); ok {
			visit(found)
		}
		return true
	})
}

// WithoutComment returns a line of code, counted from 1, up to its comment.
func WithoutComment(code string, number int) string {
	line := strings.Split(code, "\n")[number-1]
	if file, err := parse(code, true); err == nil {
		each(file, func(c *syntax.Comment) {
			if int(c.Hash.Line()) == number {
				line = strings.TrimSuffix(line, "#"+c.Text)
			}
		})
	}
	return line
}

// ambiguous matches a line that a shell understands only while it runs: arithmetic, and the keys of arrays.
var ambiguous = regexp.MustCompile(`\(\(|\w\[|\]\+?=`)

// SyntaxErrors returns the first syntax error in code, or nothing.
func SyntaxErrors(code string, bash bool) []Mistake {
	_, err := parse(code, bash)
	if err == nil {
		return nil
	}
	line, problem := 1, err.Error()
	if e, ok := errors.AsType[syntax.ParseError](err); ok {
		line, problem = int(e.Pos.Line()), e.Text
	} else if e, ok := errors.AsType[syntax.LangError](err); ok {
		line, problem = int(e.Pos.Line()), "this shell does not support "+e.Feature
	}
	lines := strings.Split(code, "\n")
	line = min(max(line, 1), len(lines))
	if _, err := parse(code, true); err == nil {
		problem += "; to use bash, start the script with #!/bin/bash"
	} else if ambiguous.MatchString(lines[line-1]) {
		return []Mistake{{line, "the check cannot read this script: " + problem, false}}
	}
	return []Mistake{{line, "syntax error: " + problem, true}}
}

// ChangesDirectory reports whether a script goes to a directory of the node, where relative paths can be right.
func ChangesDirectory(code string) bool {
	return slices.ContainsFunc(Commands(code, true), func(c Command) bool {
		return (c.Words[0] == "cd" || c.Words[0] == "pushd") && !slices.ContainsFunc(c.Words, ownPath.MatchString)
	})
}

var pathInWord = regexp.MustCompile(`(?:^|[=@\s])(?:\./)?(\w+/[\w./-]+)`)

// StrayPaths returns the uses of files that a node does not have. inFolder reports whether the kind's folder
// has a file. elsewhere is the result of ChangesDirectory for the whole script.
func StrayPaths(code string, elsewhere bool, inFolder func(name string) bool) (mistakes []Mistake) {
	file, err := parse(code, true)
	if err != nil {
		return nil
	}
	note := func(line int, name string) {
		if name != "" && !slices.ContainsFunc(mistakes, func(m Mistake) bool { return m.Line == line }) {
			mistakes = append(mistakes, Mistake{line, fmt.Sprintf(`nodes do not have the kind's folder, so they will not find %.80s; name only a file in scripts/ `+
				`and pass its arguments with args, include it with a line ". scripts/NAME", or use an absolute path`, name), !elsewhere})
		}
	}
	for _, c := range Commands(code, true) {
		note(c.Line, missingProgram(withoutWrapper(c.Words), elsewhere))
	}
	var prose []*syntax.Word
	each(file, func(r *syntax.Redirect) { prose = append(prose, r.Hdoc) })
	each(file, func(call *syntax.CallExpr) {
		if len(call.Args) > 0 && slices.Contains([]string{"echo", "printf", "logger"}, call.Args[0].Lit()) {
			prose = append(prose, call.Args...)
		}
	})
	each(file, func(w *syntax.Word) {
		for _, found := range pathInWord.FindAllStringSubmatch(textOf(code, w), -1) {
			if inFolder(found[1]) && !slices.Contains(prose, w) {
				note(int(w.Pos().Line()), found[1])
			}
		}
	})
	return mistakes
}

var unquote = strings.NewReplacer(`"`, "", "'", "")

// wordsOf returns the words of a command as they are written, without quotes.
func wordsOf(code string, call *syntax.CallExpr) (words []string) {
	for _, arg := range call.Args {
		words = append(words, textOf(code, arg))
	}
	return words
}

func textOf(code string, w *syntax.Word) string {
	end := min(int(w.End().Offset()), len(code))
	return unquote.Replace(code[min(int(w.Pos().Offset()), end):end])
}

var (
	// ownPath matches a path that starts at the script's own file. Nodes get scripts as text.
	ownPath      = regexp.MustCompile(`\$\{?(0|BASH_SOURCE)\b`)
	inlineCode   = regexp.MustCompile(`^-\w*c`)
	relativePath = regexp.MustCompile(`^[\w.][\w.-]*(/[\w./-]+|\.sh)$`)
)

// missingProgram returns the file that a command runs or reads as code, if its path cannot work on a node.
func missingProgram(words []string, elsewhere bool) string {
	program := words[0]
	operands := slices.DeleteFunc(slices.Clone(words[1:]), func(word string) bool { return strings.HasPrefix(word, "-") })
	isShell := slices.Contains([]string{".", "source", "sh", "bash"}, path.Base(program)) && !slices.ContainsFunc(words, inlineCode.MatchString)
	switch {
	case program == "dirname" && slices.ContainsFunc(operands, ownPath.MatchString):
		return "the script's own directory"
	case isShell && len(operands) > 0:
		program = operands[0]
	case !strings.Contains(program, "/"): // the shell searches PATH
		return ""
	}
	if ownPath.MatchString(program) || !elsewhere && relativePath.MatchString(program) {
		return program
	}
	return ""
}
