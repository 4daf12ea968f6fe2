package input

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\ufeff"

// Text returns the content of a text file in UTF-8, with LF at the end of lines and without a byte
// order mark. It reads UTF-8 and UTF-16. It refuses code pages, because a file does not say
// which one it uses.
func Text(data []byte) (string, error) {
	if order := utf16Order(data); order != nil {
		var err error
		if data, err = fromUTF16(data, order); err != nil {
			return "", err
		}
	}
	if bytes.IndexByte(data, 0) >= 0 {
		return "", errors.New("the content is not text in UTF-8 or UTF-16; check that it is the right file")
	}
	if !utf8.Valid(data) {
		return "", fmt.Errorf("line %d is not valid UTF-8; save the file as UTF-8", firstInvalidLine(data))
	}
	return cleanLines(string(data)), nil
}

// Secret returns the password, token or key in a file, without the white space around it.
func Secret(data []byte) (string, error) {
	text, err := Text(data)
	return strings.TrimSpace(text), err
}

// Length returns the number of characters in a text, which is what limits count.
func Length(text string) int { return utf8.RuneCountInString(text) }

// SecretLine is like Secret for a secret that people also type, so that it cannot have a second line.
func SecretLine(data []byte) (string, error) {
	secret, err := Secret(data)
	if strings.Contains(secret, "\n") {
		return "", errors.New("the content has more than one line; remove all but the line with the secret")
	}
	return secret, err
}

// cleanLines removes byte order marks from the start of every line, where concatenated files
// have them, and carriage returns from the end.
func cleanLines(text string) string {
	if !strings.Contains(text, "\n") { // some programs for the Mac end lines with CR alone
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	var b strings.Builder
	b.Grow(len(text))
	for line := range strings.Lines(text) {
		content, ended := strings.CutSuffix(strings.TrimLeft(line, byteOrderMark), "\n")
		if ended {
			content = strings.TrimRight(content, "\r") + "\n"
		}
		b.WriteString(content)
	}
	return b.String()
}

// utf16Order returns the byte order of UTF-16 text, or nil. Without a byte order mark, it
// recognizes text that starts with two ASCII characters.
func utf16Order(data []byte) binary.ByteOrder {
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		isASCII := func(at int) bool { return order.Uint16(data[at:]) >= '\t' && order.Uint16(data[at:]) <= '~' }
		marked := len(data) >= 2 && order.Uint16(data) == 0xfeff
		if marked || len(data) >= 4 && isASCII(0) && isASCII(2) {
			return order
		}
	}
	return nil
}

// fromUTF16 refuses broken text, in which the decoders of x/text would replace characters silently.
func fromUTF16(data []byte, order binary.ByteOrder) ([]byte, error) {
	broken := errors.New("the content starts as UTF-16, but is cut off or mixed with another encoding; save the file as UTF-8")
	if len(data)%2 != 0 {
		return nil, broken
	}
	text := make([]byte, 0, len(data)/2)
	for ; len(data) > 0; data = data[2:] {
		r := rune(order.Uint16(data))
		if utf16.IsSurrogate(r) {
			if data = data[2:]; len(data) == 0 {
				return nil, broken
			}
			if r = utf16.DecodeRune(r, rune(order.Uint16(data))); r == utf8.RuneError {
				return nil, broken
			}
		}
		text = utf8.AppendRune(text, r)
	}
	return text, nil
}

func firstInvalidLine(data []byte) (number int) {
	for line := range bytes.Lines(data) {
		if number++; !utf8.Valid(line) {
			break
		}
	}
	return number
}
