package input

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"strings"
	"time"
)

// Type says how a value is spelled, and which unit a plain number has.
type Type string

// The types of values. docs/reference/input.md lists their spellings.
const (
	TypeText      Type = "text"      // stays as it is
	TypeWord      Type = "word"      // a name, an address or a secret, without the white space around it
	TypeKeyword   Type = "keyword"   // one of the rule's choices
	TypeList      Type = "list"      // words between commas
	TypeBool      Type = "bool"      // true or false
	TypeCount     Type = "count"     // a whole number
	TypeNumber    Type = "number"    // may have a fraction
	TypePercent   Type = "percent"   // a number that may end in %
	TypeGigabytes Type = "gigabytes" // a size, as a whole number of GB
	TypeDuration  Type = "duration"  // needs a unit
	TypeSeconds   Type = "seconds"   // a duration, as a whole number of seconds
	TypeVersion   Type = "version"   // starts with v
	TypePath      Type = "path"      // in a folder, an image or a node
	TypeFile      Type = "file"      // a path on this machine, which package userfile resolves
	TypeHost      Type = "host"      // a name or an IP address
	TypeListen    Type = "listen"    // [HOST]:PORT
)

type valueType struct {
	spell func(string) (string, error)
	// compare orders two valid values. It is nil for text.
	compare func(a, b string) int
	unit    string
}

var types = map[Type]valueType{
	TypeText:      textual(strings.Clone),
	TypeFile:      textual(strings.Clone),
	TypeWord:      textual(Word),
	TypeKeyword:   textual(strings.TrimSpace),
	TypeList:      textual(func(text string) string { return strings.Join(List(text), ",") }),
	TypeVersion:   textual(Version),
	TypePath:      textual(cleanPath),
	TypeHost:      {spell: bareHost},
	TypeListen:    {spell: listenAddress},
	TypeBool:      {spell: printed(Bool)},
	TypeCount:     numeric(Count, ""),
	TypeNumber:    numeric(Number, ""),
	TypePercent:   numeric(percent, " percent"),
	TypeGigabytes: numeric(Gigabytes, " GB"),
	TypeDuration:  numeric(Duration, ""),
	TypeSeconds:   numeric(seconds, " seconds"),
}

func textual(clean func(string) string) valueType {
	return valueType{spell: func(text string) (string, error) { return clean(text), nil }}
}

func numeric[T cmp.Ordered](parse func(string) (T, error), unit string) valueType {
	return valueType{spell: printed(parse), unit: unit, compare: func(a, b string) int {
		x, _ := parse(a)
		y, _ := parse(b)
		return cmp.Compare(x, y)
	}}
}

func printed[T any](parse func(string) (T, error)) func(string) (string, error) {
	return func(text string) (string, error) {
		value, err := parse(text)
		return fmt.Sprint(value), err
	}
}

// Word removes the white space around a value. Nothing but white space stays as it is, because an
// empty value often means "all" or "remove it".
func Word(text string) string { return cmp.Or(strings.TrimSpace(text), text) }

var versionStart = regexp.MustCompile(`^[vV]?(\d+\.\d)`)

// Version returns v1.2.3 for 1.2.3. It leaves other text for the caller to refuse.
func Version(text string) string { return versionStart.ReplaceAllString(Word(text), "v$1") }

// cleanPath leaves .. for the caller to refuse.
func cleanPath(text string) string {
	if text = strings.TrimSpace(text); text == "" || strings.Contains(text, "..") {
		return text
	}
	return path.Clean(text)
}

func percent(text string) (float64, error) {
	return Number(strings.TrimSuffix(strings.TrimSpace(text), "%"))
}

func seconds(text string) (int64, error) {
	if _, err := Number(text); err == nil {
		return Count(text)
	}
	d, err := Duration(text)
	if err == nil && d%time.Second != 0 {
		return 0, fmt.Errorf("%s is not a whole number of seconds", quote(text))
	}
	return int64(d / time.Second), err
}
