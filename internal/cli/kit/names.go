package kit

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// WithName returns the items that have exactly this name or, if none has, those that have it in
// another case.
func WithName[T any](items []T, name string, namesOf func(T) []string) []T {
	found := slices.DeleteFunc(slices.Clone(items), func(v T) bool { return !slices.Contains(namesOf(v), name) })
	if len(found) > 0 {
		return found
	}
	return slices.DeleteFunc(slices.Clone(items), func(v T) bool {
		return !slices.ContainsFunc(namesOf(v), func(other string) bool { return strings.EqualFold(other, name) })
	})
}

// similarName returns the name that a user has probably misspelled, cut short or made too long.
func similarName(text string, names []string) (meant string, found bool) {
	if meant, found := input.Closest(text, names); found {
		return meant, true
	}

	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		isOneTooLong := len(text) == len(name)+1 && strings.HasPrefix(text, name)
		return name == "" || text == "" || !strings.HasPrefix(name, text) && !isOneTooLong
	})
	if len(names) != 1 {
		return "", false
	}
	return names[0], true
}

// KeywordOf returns the known word that text spells. what names the flag or the argument.
func KeywordOf[T ~string](what, text string, known ...T) (T, error) {
	word, err := input.Keyword(text, known...)
	if err != nil {
		return "", Usagef("%s must be one of %s (was %q)", what, Joined(known, ", ", func(w T) string { return string(w) }), text)
	}
	return word, nil
}
