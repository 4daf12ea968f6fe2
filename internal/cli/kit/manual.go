package kit

import (
	"regexp"
	"strings"
)

// manualPointer matches the words with which messages point to the manual. The server cannot write
// a whole URL, because it does not know the name under which a user reaches it.
var manualPointer = regexp.MustCompile(`(/manual/[\w/#-]+) on the server`)

// LinkManual turns the pointers in a text into URLs, if the user has chosen a server.
func (s *Session) LinkManual(text string) string {
	return manualPointer.ReplaceAllStringFunc(text, func(pointer string) string {
		c, err := s.Config.Load()
		if err != nil || c.Target == "" {
			return pointer
		}
		return strings.TrimSuffix(c.Target, "/") + manualPointer.ReplaceAllString(pointer, "$1")
	})
}
