// Package vocabulary knows what other products call the things and the actions of Pleiad. The command line
// uses it to understand commands, flags and types that people guess, and the manual to search.
package vocabulary

import (
	_ "embed"
	"slices"
	"strings"
	"sync"
	"unicode"
)

// Class is a section of the vocabulary.
type Class string

// The classes of words.
const (
	Nouns   Class = "nouns"
	Verbs   Class = "verbs"
	Fillers Class = "fillers"
	Flags   Class = "flags"
	Types   Class = "types"
	Topics  Class = "topics"
)

// Entry is one of Pleiad's words.
type Entry struct {
	Word string
	// Others are the phrases that mean the same, as Normalize writes them.
	Others []string
}

//go:embed words.txt
var text string

var entries = sync.OnceValue(func() map[Class][]Entry {
	all, class := map[Class][]Entry{}, Class("")
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		word, others, isEntry := strings.Cut(line, ": ")
		switch {
		case strings.HasPrefix(line, "#"):
		case strings.HasPrefix(line, "["):
			class = Class(strings.Trim(line, "[]"))
		case isEntry:
			e := Entry{Word: word}
			for other := range strings.SplitSeq(others, ", ") {
				e.Others = append(e.Others, Normalize(other))
			}
			all[class] = append(all[class], e)
		}
	}
	return all
})

// Entries returns the words of a class. Callers must not modify them.
func Entries(class Class) []Entry { return entries()[class] }

// Meanings returns the words of Pleiad for which others say a phrase, the likeliest first.
func Meanings(class Class, phrase string) (words []string) {
	phrase = Normalize(phrase)
	for _, e := range Entries(class) {
		if slices.Contains(e.Others, phrase) {
			words = append(words, e.Word)
		}
	}
	return words
}

// Type returns the one of the known types that a name means, such as POSTGRESQL for postgres.
// A type that has this very name wins.
func Type[T ~string](name string, known []T) (meant T, found bool) {
	names := []string{Normalize(name)}
	for _, e := range Entries(Types) {
		if same := append([]string{Normalize(e.Word)}, e.Others...); slices.Contains(same, names[0]) {
			names = append(names, same...)
		}
	}

	if i := slices.IndexFunc(known, func(t T) bool { return strings.EqualFold(string(t), strings.ReplaceAll(name, "-", "_")) }); i >= 0 {
		return known[i], true
	}
	if len(names) == 1 {
		return "", false
	}
	for _, name := range names {
		if i := slices.IndexFunc(known, func(t T) bool { return Normalize(string(t)) == name }); i >= 0 {
			return known[i], true
		}
	}
	return "", false
}

// Normalize writes a phrase in lower case and in the singular, with spaces between its words: Node-Pools becomes "node pool".
func Normalize(phrase string) string { return strings.Join(Words(phrase), " ") }

// Words returns the words of a normalized phrase.
func Words(phrase string) []string {
	words := strings.FieldsFunc(strings.ToLower(phrase), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	for i, word := range words {
		words[i] = Singular(word)
	}
	return words
}

// notPlural are the words that only look like a plural.
var notPlural = strings.Fields("aks dns doks ebs eks hdfs k3s k8s kubernetes ls mesos mks ns os postgres ps rds redis sos sts yes")

// Singular returns the singular of an English noun in lower case, and any other word as it is.
func Singular(word string) string {
	stem, isPlural := strings.CutSuffix(word, "s")
	switch {
	case !isPlural, stem == "", slices.Contains(notPlural, word), strings.HasSuffix(stem, "s"), strings.HasSuffix(stem, "u"):
		return word
	case strings.HasSuffix(stem, "ie"):
		return strings.TrimSuffix(stem, "ie") + "y"
	case strings.HasSuffix(stem, "sse"):
		return strings.TrimSuffix(stem, "e")
	}
	return stem
}
