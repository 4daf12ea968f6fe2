package model

import (
	"fmt"
	"strconv"
	"strings"
)

// Clip truncates user input for use in an error message.
func Clip(s string) string {
	if short := fmt.Sprintf("%.80s", s); short != s {
		return short + "…"
	}
	return s
}

// ClipBytes keeps at most limit bytes of a text, without splitting a character, and marks the cut.
func ClipBytes(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + "…"
}

// Count returns a number with its noun for use in a message: "1 node", "2 nodes".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.Itoa(n) + " " + noun
}
