package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// paths selects files of the repository.
type paths struct {
	// prefixes are written as in the table, without groups and braces.
	prefixes  []string
	pattern   *regexp.Regexp
	unitTests bool
}

// parsePaths reads the notation of the table.
func parsePaths(text string, groups map[string]string, unitTests bool) (paths, error) {
	p := paths{unitTests: unitTests}
	for word := range strings.FieldsSeq(text) {
		words := []string{word}
		if name, isGroup := strings.CutPrefix(word, "+"); isGroup {
			words = strings.Fields(groups[name])
		}
		if len(words) == 0 {
			return paths{}, fmt.Errorf("there is no group %s; add it to groups", word)
		}

		for _, w := range words {
			p.prefixes = append(p.prefixes, expandBraces(w)...)
		}
	}

	var alternatives []string
	for _, prefix := range p.prefixes {
		alternatives = append(alternatives, strings.ReplaceAll(regexp.QuoteMeta(prefix), `\*`, ".*"))
	}
	if len(alternatives) > 0 {
		p.pattern = regexp.MustCompile("^(" + strings.Join(alternatives, "|") + ")")
	}

	return p, nil
}

var innermostBraces = regexp.MustCompile(`\{([^{}]*)\}`)

// expandBraces turns a{b,c} into ab and ac, like a shell.
func expandBraces(word string) []string {
	at := innermostBraces.FindStringSubmatchIndex(word)
	if at == nil {
		return []string{word}
	}

	var all []string
	for choice := range strings.SplitSeq(word[at[2]:at[3]], ",") {
		all = append(all, expandBraces(word[:at[0]]+choice+word[at[1]:])...)
	}
	slices.Sort(all)

	return slices.Compact(all)
}

func (p paths) has(file string) bool {
	if p.pattern == nil || strings.HasSuffix(file, ".md") {
		return false
	}

	isTest := strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/")
	isUnitTest := isTest && !strings.HasPrefix(file, "test/")
	if isUnitTest && !p.unitTests {
		return false
	}

	return p.pattern.MatchString(file)
}
