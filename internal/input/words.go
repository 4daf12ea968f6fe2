package input

import (
	"fmt"
	"slices"
	"strings"
)

// List returns the items that commas or line breaks separate, without the spaces around them and
// without empty ones.
func List(text string) []string {
	var items []string
	for item := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == '\n' }) {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

var separators = strings.NewReplacer("-", "", "_", "", " ", "")

// fold removes the differences between on-demand, ON_DEMAND and onDemand.
func fold(word string) string { return separators.Replace(strings.ToLower(strings.TrimSpace(word))) }

// Keyword returns the known word that text spells, in any case and with any separator between its parts.
func Keyword[T ~string](text string, known ...T) (T, error) {
	if slices.Contains(known, T(text)) {
		return T(text), nil
	}
	words, folded := make([]string, len(known)), fold(text)
	for i, word := range known {
		if words[i] = string(word); fold(words[i]) == folded {
			return word, nil
		}
	}
	// A long list, such as that of all operations, helps nobody.
	const longList = 20
	similar, found := Closest(text, words)
	switch {
	case len(words) <= longList:
		return "", fmt.Errorf("%s is not one of %s", quote(text), strings.Join(words, ", "))
	case found:
		return "", fmt.Errorf("%s is unknown; did you mean %q?", quote(text), similar)
	}
	return "", fmt.Errorf("%s is not one of the %d known values, such as %s", quote(text), len(words), strings.Join(words[:3], ", "))
}

// Pairs reads a list of names and values such as "a=1, b=2". A value may contain the separator.
func Pairs(text, separator string) (map[string]string, error) {
	var pairs map[string]string
	for _, item := range List(text) {
		name, value, found := strings.Cut(item, separator)
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		switch earlier, repeated := pairs[name]; {
		case !found || name == "" || strings.Contains(name, "="):
			return nil, fmt.Errorf("each must be NAME%sVALUE (was %s)", separator, quote(item))
		case repeated && earlier != value:
			return nil, fmt.Errorf("%s has two values; remove one of them", quote(name))
		case pairs == nil:
			pairs = map[string]string{}
		}
		pairs[name] = value
	}
	return pairs, nil
}

// Find returns the item that has a name, or nil. An exact match wins. Otherwise the name can be spelled
// like a keyword, unless that fits several items.
func Find[T any](items []T, name string, nameOf func(T) string) *T {
	if i := slices.IndexFunc(items, func(item T) bool { return nameOf(item) == name }); i >= 0 {
		return &items[i]
	}
	alike := func(item T) bool { return fold(nameOf(item)) == fold(name) }
	if i := slices.IndexFunc(items, alike); i >= 0 && !slices.ContainsFunc(items[i+1:], alike) {
		return &items[i]
	}
	return nil
}

// Rekey returns values under the names of the items that Find finds for their keys. It keeps unknown
// keys for the caller to refuse.
func Rekey[T, V any](values map[string]V, items []T, nameOf func(T) string) (map[string]V, error) {
	if len(values) == 0 {
		return values, nil
	}
	rekeyed := make(map[string]V, len(values))
	for key, value := range values {
		if item := Find(items, key, nameOf); item != nil {
			key = nameOf(*item)
		}
		if _, twice := rekeyed[key]; twice {
			return nil, fmt.Errorf("%s is given in two spellings; remove one of them", key)
		}
		rekeyed[key] = value
	}
	return rekeyed, nil
}

// Bool reads true, yes, on and 1, or their opposites, in any case.
func Bool(text string) (bool, error) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "t", "yes", "y", "on", "1":
		return true, nil
	case "false", "f", "no", "n", "off", "0":
		return false, nil
	}
	return false, fmt.Errorf("%s is neither true nor false", quote(text))
}

// Closest returns the known word that text is probably a misspelling of: one that differs in case,
// in separators, or in about one letter of four.
func Closest(text string, known []string) (closest string, found bool) {
	word := []rune(fold(text))
	best := min(1+len(word)/4, 4)
	for _, candidate := range known {
		other := []rune(fold(candidate))
		if len(word) >= len(other)+best {
			continue // also keeps a very long text from costing time
		}
		if d := distance(word, other); d < best {
			closest, found, best = candidate, true, d
		}
	}
	return closest, found
}

// distance returns how many letters must be added, removed, replaced or swapped with a neighbor to
// turn one word into the other.
func distance(a, b []rune) int {
	before, previous, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range a {
		before, previous, row = previous, row, before
		row[0] = i + 1
		for j := range b {
			replaced := previous[j]
			if a[i] != b[j] {
				replaced++
			}
			row[j+1] = min(replaced, row[j]+1, previous[j+1]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
	}
	return row[len(b)]
}
