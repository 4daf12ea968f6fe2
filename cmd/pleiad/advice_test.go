//go:build linux

package main

import (
	"errors"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli"
)

var (
	quotedCommand = regexp.MustCompile(`'(?:sudo )?pleiad ([^']+)'`)
	formatVerb    = regexp.MustCompile(`%(\[\d\])?[sdvq]`)
)

// TestAdviceNamesWholeCommands checks each command that the server or a kind advises. It must exist, and
// must have all its arguments, if only as placeholders.
func TestAdviceNamesWholeCommands(t *testing.T) {
	found := 0
	for _, top := range []string{"../../internal", "../../kinds", "../../examples"} {
		err := filepath.WalkDir(top, func(file string, _ fs.DirEntry, err error) error {
			for _, text := range textsIn(t, file) {
				for _, advised := range quotedCommand.FindAllStringSubmatch(text, -1) {
					found++
					if err := checkCommand(strings.Fields(formatVerb.ReplaceAllString(advised[1], "1"))); err != nil {
						t.Errorf("%s: %s: %.70q", file, advised[0], err)
					}
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if t.Logf("%d commands", found); found < 100 {
		t.Errorf("got %d commands, want many more", found)
	}
}

// textsIn returns the strings of a source file, without the tags of fields, or the lines of a kind's file.
func textsIn(t *testing.T, file string) (texts []string) {
	if !slices.Contains([]string{".go", ".yaml", ".sh"}, filepath.Ext(file)) || strings.HasSuffix(file, "_test.go") {
		return nil
	}
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if filepath.Ext(file) != ".go" {
		return strings.Split(string(source), "\n")
	}
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile(file, -1, len(source)), source, nil, 0)
	for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
		if kind == token.STRING && text[0] == '"' {
			texts = append(texts, text)
		}
	}
	return texts
}

var placeholder = regexp.MustCompile(`^[A-Z]+$`)

func checkCommand(words []string) error {
	for i, word := range words {
		words[i] = placeholder.ReplaceAllString(word, "1")
	}
	called, rest, err := cli.New(cli.Env{Version: "test"}, commands()...).Find(words)
	if err != nil || slices.Contains(rest, "--help") {
		return err
	}
	if err := called.ParseFlags(rest); err != nil {
		return err
	}
	if called.HasSubCommands() && called.Name() != "setup" {
		return errors.New("this is only a group of commands")
	}
	return called.ValidateArgs(called.Flags().Args())
}
