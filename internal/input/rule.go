package input

import (
	"fmt"
	"strings"
)

// Rule defines a value: its type and unit, and its range or its choices. Flags, the server's
// settings, the fields of YAML files and the settings of clusters all read their values with one.
type Rule struct {
	Type Type
	// Min and Max are spelled like the value. For text they count characters. Either can be empty.
	Min, Max string
	// Choices are the words of a keyword, or of the items of a list.
	Choices []string
}

// MustRule reads the notation of struct tags and flags: a type, and then a range or the choices.
//
//	count 1..65535
//	duration 1m..24h
//	text ..1024
//	keyword patch|minor|major
//
// It panics for anything else, because rules are part of the program.
func MustRule(notation string) Rule {
	name, detail, _ := strings.Cut(notation, " ")
	r := Rule{Type: Type(name)}
	if least, most, isRange := strings.Cut(detail, ".."); isRange {
		r.Min, r.Max = least, most
	} else if detail != "" {
		r.Choices = strings.Split(detail, "|")
	}
	if _, known := types[r.Type]; !known {
		panic("input: unknown type in the rule " + notation)
	}
	return r
}

// Spell returns the plain spelling of a value, which strconv or time can parse. It does not check the range.
func (r Rule) Spell(text string) (string, error) {
	text, err := types[r.Type].spell(text)
	if err != nil || text == "" || len(r.Choices) == 0 {
		return text, err
	}
	items := []string{text}
	if r.Type == TypeList {
		items = List(text)
	}
	for i, item := range items {
		if items[i], err = r.choose(item); err != nil {
			return "", fmt.Errorf("must be %s (was %s)", Alternatives(r.Choices), quote(item))
		}
	}
	return strings.Join(items, ","), nil
}

// choose also takes any spelling of true and false for a choice such as on or False.
func (r Rule) choose(text string) (string, error) {
	choice, unknown := Keyword(text, r.Choices...)
	if meant, err := Bool(text); unknown != nil && err == nil {
		for _, choice := range r.Choices {
			if value, err := Bool(choice); err == nil && value == meant && len(choice) > 1 {
				return choice, nil
			}
		}
	}
	return choice, unknown
}

// Read is like Spell, and also refuses a value that is out of range.
func (r Rule) Read(text string) (string, error) {
	plain, err := r.Spell(text)
	if err != nil {
		return "", err
	}
	t := types[r.Type]
	switch {
	case t.compare == nil:
		return plain, r.checkLength(plain)
	case r.Min != "" && t.compare(plain, r.Min) < 0, r.Max != "" && t.compare(plain, r.Max) > 0:
		return "", fmt.Errorf("must be %s (was %.80s)", r.Range(), strings.TrimSpace(text))
	}
	return plain, nil
}

// checkLength does not repeat the text, which is long and may be a secret.
func (r Rule) checkLength(text string) error {
	if r.Max == "" {
		return nil
	}
	if limit, _ := Count(r.Max); int64(Length(text)) > limit {
		return fmt.Errorf("has %d characters, and the limit is %d; shorten it", Length(text), limit)
	}
	return nil
}

// IsNumeric reports whether the range applies to the value, and not to its length.
func (r Rule) IsNumeric() bool { return types[r.Type].compare != nil }

// Range describes the range of a number, such as "1 to 64 GB".
func (r Rule) Range() string {
	switch unit := types[r.Type].unit; {
	case r.Max == "":
		return r.Min + unit + " or more"
	case r.Min == "":
		return "at most " + r.Max + unit
	default:
		return r.Min + " to " + r.Max + unit
	}
}

// Alternatives returns a text such as "1, 3 or 5".
func Alternatives[T any](items []T) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = fmt.Sprint(item)
	}
	if last := len(texts) - 1; last > 0 {
		return strings.Join(texts[:last], ", ") + " or " + texts[last]
	}
	return strings.Join(texts, "")
}
