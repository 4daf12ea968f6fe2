package pki

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// Fingerprint returns the SHA-256 of a DER certificate as 64 lower-case hexadecimal digits. The
// store and the API use this form.
func Fingerprint(der []byte) string {
	sum := sha256.Sum256(der)
	return hex.EncodeToString(sum[:])
}

// FormatFingerprint formats a fingerprint for people: upper-case bytes separated by colons.
func FormatFingerprint(fingerprint string) string {
	var out strings.Builder
	for i, r := range strings.ToUpper(fingerprint) {
		if i > 0 && i%2 == 0 {
			out.WriteByte(':')
		}
		out.WriteRune(r)
	}
	return out.String()
}

// ParseFingerprint parses a fingerprint with or without colons, spaces and the prefix "SHA256:",
// and returns it in the form of Fingerprint.
func ParseFingerprint(text string) (string, error) {
	s := strings.ToLower(strings.TrimSpace(text))
	s = strings.TrimPrefix(s, "sha256:")
	s = strings.NewReplacer(":", "", " ", "").Replace(s)
	if b, err := hex.DecodeString(s); err != nil || len(b) != sha256.Size {
		return "", fmt.Errorf("fingerprint: must be %d hexadecimal digits (was %.80q)", 2*sha256.Size, text)
	}
	return s, nil
}
