package userdata

import (
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/pleiad/pleiad/internal/input"
)

var (
	privateKey = regexp.MustCompile(`^(-+ ?BEGIN [A-Z0-9 ]*PRIVATE KEY|PuTTY-User-Key-File)`)
	keyStart   = regexp.MustCompile(`^((ssh|ecdsa|sk)-\S+\s+AAAA|-+ ?BEGIN [A-Z0-9 ]*PUBLIC KEY)`)
	// keyBlock is the format of RFC 4716, in which PuTTY saves public keys.
	keyBlock    = regexp.MustCompile(`(?s)---- BEGIN SSH2 PUBLIC KEY ---- *\n(.*?)---- END SSH2 PUBLIC KEY ----`)
	blockHeader = regexp.MustCompile(`(?m)^.*:(.*\\\n)*.*\n`)
)

// isComment is also true for an empty line.
func isComment(line string) bool { return line == "" || line[0] == '#' }

// looksLikeKey reports whether the first line that is not a comment starts a key.
func looksLikeKey(text string) bool {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !isComment(line) {
			_, _, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
			return err == nil || keyStart.MatchString(line) || privateKey.MatchString(line)
		}
	}
	return false
}

// FromKeys returns user data that lets the image's default user log in with the public keys in a
// file. They can be in the format of OpenSSH or of PuTTY.
func FromKeys(file []byte) (string, error) {
	text, err := input.Text(file)
	if err != nil {
		return "", err
	}
	var items strings.Builder
	for i, line := range strings.Split(keyBlock.ReplaceAllStringFunc(text, blockAsLine), "\n") {
		if line = strings.TrimSpace(line); isComment(line) {
			continue
		}
		if privateKey.MatchString(line) {
			return "", errors.New("this is a private key, which must stay with you; use the public one, whose file usually ends in .pub")
		}
		if _, _, _, _, err := ssh.ParseAuthorizedKey([]byte(line)); err != nil {
			return "", fmt.Errorf("line %d is not a whole public SSH key; put each key on one line, as 'ssh-keygen -y' prints it", i+1)
		}
		fmt.Fprintf(&items, "  - %s\n", strconv.QuoteToASCII(line)) // YAML knows Go's escapes
	}
	if items.Len() == 0 {
		return "", errors.New("there is no public SSH key in the file")
	}
	return "#cloud-config\nssh_authorized_keys:\n" + items.String(), nil
}

// blockAsLine rewrites a valid block in OpenSSH's format, and keeps its number of lines.
func blockAsLine(block string) string {
	body := blockHeader.ReplaceAllString(keyBlock.FindStringSubmatch(block)[1], "")
	blob, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(body), ""))
	if err != nil {
		return block
	}
	key, err := ssh.ParsePublicKey(blob)
	if err != nil {
		return block
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key))) + strings.Repeat("\n", strings.Count(block, "\n"))
}
