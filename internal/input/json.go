package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// JSON returns one JSON document in UTF-8, whatever encoding Text finds. It refuses what package json
// would change silently: invalid UTF-8, half of a surrogate pair, and a key that an object has twice.
func JSON(data []byte) ([]byte, error) {
	return LenientJSON(data, func(mistake error) error { return mistake })
}

// LenientJSON is like JSON, and lets tolerate decide about a key that an object has twice with the same value.
func LenientJSON(data []byte, tolerate func(mistake error) error) ([]byte, error) {
	if bytes.HasPrefix(data, []byte(byteOrderMark)) || utf16Order(data) != nil || !utf8.Valid(data) {
		text, err := Text(data)
		if err != nil {
			return nil, err
		}
		data = []byte(text)
	}
	if !json.Valid(data) {
		err := json.Unmarshal(data, new(json.RawMessage))
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			return nil, fmt.Errorf("%w, at byte %d", err, syntax.Offset)
		}
		return nil, err
	}
	if err := checkStrings(data, tolerate); err != nil {
		return nil, err
	}
	return data, nil
}

// checkStrings examines the keys and strings of valid JSON. A json.Decoder would hide broken
// surrogates, and allocate for every value.
func checkStrings(data []byte, tolerate func(error) error) error {
	var open []map[string]int // the keys of each object that has not ended, with the positions of their values
	var last []byte           // the latest string, with its quotes
	for i := 0; i < len(data); i++ {
		switch data[i] {
		case '{':
			open = append(open, nil)
		case '}':
			open = open[:len(open)-1]
		case '"':
			end, err := endOfString(data, i)
			if err != nil {
				return err
			}
			last, i = data[i:end+1], end
		case ':':
			key, keys := unquoted(last), &open[len(open)-1]
			if earlier, repeated := (*keys)[key]; repeated {
				err := fmt.Errorf("the key %s appears twice in one object, at byte %d; keep one", quote(key), i)
				if !bytes.Equal(firstValue(data[earlier:]), firstValue(data[i+1:])) || tolerate(err) != nil {
					return err
				}
			}
			if *keys == nil {
				*keys = map[string]int{}
			}
			(*keys)[key] = i + 1
		}
	}
	return nil
}

func firstValue(valid []byte) (value json.RawMessage) {
	_ = json.NewDecoder(bytes.NewReader(valid)).Decode(&value) // it is valid
	return value
}

// endOfString returns the position of the quote that ends the valid string at start.
func endOfString(data []byte, start int) (int, error) {
	const escapeSize = len(`\u0000`)
	i := start + 1
	for data[i] != '"' {
		if data[i] != '\\' {
			i++
			continue
		}
		switch r := escapedRune(data[i:]); {
		case !utf16.IsSurrogate(r):
			i += 2
		case utf16.DecodeRune(r, escapedRune(data[i+escapeSize:])) == unicode.ReplacementChar:
			return 0, fmt.Errorf("the escape at byte %d is half of a surrogate pair; the text was probably cut inside a character", i+1)
		default:
			i += 2 * escapeSize
		}
	}
	return i, nil
}

// escapedRune returns the value of the \u escape that data starts with, or 0.
func escapedRune(data []byte) rune {
	if !bytes.HasPrefix(data, []byte(`\u`)) {
		return 0
	}
	r, _ := strconv.ParseUint(string(data[2:6]), 16, 16) // the JSON is valid
	return rune(r)
}

func unquoted(valid []byte) (text string) {
	if bytes.IndexByte(valid, '\\') < 0 {
		return string(valid[1 : len(valid)-1])
	}
	_ = json.Unmarshal(valid, &text) // the string is valid
	return text
}
