package manual

import (
	"go/scanner"
	"go/token"
	"regexp"
	"strings"
	"testing"
)

// pointerPattern matches the words that the command line and the web page turn into a link.
var pointerPattern = regexp.MustCompile(`/manual/([a-z][\w/-]*)(#[\w-]+)? on the server`)

// TestMessagesPointToTheServer checks that a user without the repository can follow each message.
func TestMessagesPointToTheServer(t *testing.T) {
	for _, file := range files(t) {
		if strings.HasSuffix(file, "_test.go") || strings.HasPrefix(file, "test/") {
			continue
		}
		text := read(t, file)
		for _, m := range pointerPattern.FindAllStringSubmatch(text, -1) {
			checkTarget(t, file, "docs/"+m[1]+".md"+m[2])
		}
		if !strings.HasSuffix(file, ".go") || !strings.Contains(text, "docs/") {
			continue
		}
		for _, literal := range stringLiterals(text) {
			if strings.Contains(literal, " ") && mentionPattern.MatchString(literal) {
				t.Errorf(`%s: got %s, want "/manual/PAGE on the server"`, file, literal)
			}
		}
	}
}

func stringLiterals(source string) (literals []string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)
	for {
		switch _, kind, literal := s.Scan(); kind {
		case token.EOF:
			return literals
		case token.STRING:
			literals = append(literals, literal)
		}
	}
}
