package notation

import "regexp"

const shortIDLength = 8

var shortID = regexp.MustCompile(`^[0-9a-fA-F]{8}$`)

// ShortID returns the end of an id, which is random. Its start is the time.
func ShortID(id string) string { return id[max(len(id)-shortIDLength, 0):] }

// IsShortID reports whether a text can be a result of ShortID.
func IsShortID(text string) bool { return shortID.MatchString(text) }
