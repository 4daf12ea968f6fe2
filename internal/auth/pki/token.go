package pki

import (
	"errors"
	"fmt"
	"io"
	"strings"
)

const alphabet = "abcdefghijklmnopqrstuvwxyz0123456789"

// RandomToken replaces each 'x' in a pattern with a random character from a-z and 0-9. A
// pattern without 'x' is an error, as the result would not be secret.
func RandomToken(pattern string, random io.Reader) (string, error) {
	if !strings.ContainsRune(pattern, 'x') {
		return "", errors.New("token: the pattern must have an x")
	}
	// Skip bytes above the largest multiple of the alphabet's length: they would make its first
	// characters more likely.
	const usable = 256 - 256%len(alphabet)
	var out strings.Builder
	var b [1]byte
	for _, r := range pattern {
		if r != 'x' {
			out.WriteRune(r)
			continue
		}
		for {
			if _, err := io.ReadFull(random, b[:]); err != nil {
				return "", fmt.Errorf("token: %w", err)
			}
			if int(b[0]) < usable {
				out.WriteByte(alphabet[int(b[0])%len(alphabet)])
				break
			}
		}
	}
	return out.String(), nil
}
