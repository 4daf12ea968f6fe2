// Package userdata turns the files that people have into user data that cloud-init understands.
// Its errors and warnings never quote the data, which often has secrets. The package is pure.
package userdata

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

// Limit is the maximum length of user data, in characters.
const Limit = 64 << 10

const (
	gzipMagic = "\x1f\x8b"
	// gzipInBase64 starts what tools such as Terraform make of user data.
	gzipInBase64 = "H4sI"
	// replacement stands for the bytes that a conversion to UTF-8 has lost.
	replacement = "\ufffd"
)

var (
	// headers start the formats of cloud-init, and Ignition's JSON.
	headers = []string{"#cloud-config", "#cloud-boothook", "#!", "#include", "#part-handler", "#upstart-job", "## template:", "{"}
	// windowsHeaders start scripts for cloudbase-init, which may need their carriage returns.
	windowsHeaders = []string{"rem cmd", "#ps1", "<powershell>", "<script>"}

	// earlyMarker is where YAML's linters put the start of a document, which hides the header from cloud-init.
	earlyMarker = regexp.MustCompile(`^---\s*\n(#cloud-config)`)
	errorLine   = regexp.MustCompile(`^:(\d+):`)

	errTooLong = fmt.Errorf("the text has more than %d characters, which is the limit; let the VM download the rest, for example with #include", Limit)
)

// Read returns the text in a file of user data, which may be compressed with gzip and saved in
// any way that input.Text reads. Public SSH keys become a document that installs them.
func Read(data []byte) (string, error) {
	return ReadLeniently(data, func(mistake error) error { return mistake })
}

// ReadLeniently is like Read, and lets tolerate decide about a text that has already lost characters.
func ReadLeniently(data []byte, tolerate func(mistake error) error) (string, error) {
	data, err := decompress(data)
	if err != nil {
		return "", err
	}
	text, err := input.Text(data)
	if err != nil {
		return "", err
	}
	if at := strings.Index(text, replacement); at >= 0 {
		err := fmt.Errorf("line %d has the character U+FFFD, which a wrong encoding leaves behind; send the original as UTF-8, or as gzip in base64",
			1+strings.Count(text[:at], "\n"))
		if !hasHeader(text) || tolerate(err) != nil { // without a header, it may be what is left of a compressed file
			return "", err
		}
	}
	switch text = earlyMarker.ReplaceAllString(text, "$1"); {
	case startsWith(text, windowsHeaders) && bytes.ContainsRune(data, '\r'):
		text = strings.ReplaceAll(text, "\n", "\r\n")
	case !hasHeader(text) && looksLikeKey(text):
		if text, err = FromKeys([]byte(text)); err != nil {
			return "", err
		}
	}
	if utf8.RuneCountInString(text) > Limit {
		return "", errTooLong
	}
	return text, nil
}

func decompress(data []byte) ([]byte, error) {
	if text, _ := input.Secret(data); strings.HasPrefix(text, gzipInBase64) {
		var err error
		if data, err = base64.StdEncoding.DecodeString(text); err != nil {
			return nil, errors.New("the text starts like gzip in base64, but is damaged; encode the file again")
		}
	}
	if !bytes.HasPrefix(data, []byte(gzipMagic)) {
		return data, nil
	}
	const maxBytes = Limit * utf8.UTFMax
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		data, err = io.ReadAll(io.LimitReader(r, maxBytes+1))
	}
	switch {
	case err != nil:
		return nil, errors.New("the gzip stream is incomplete or damaged; compress the file again")
	case len(data) > maxBytes:
		return nil, errTooLong
	}
	return data, nil
}

// start returns as much of a text as cloud-init reads to find out its format, in lower case.
func start(text string) string {
	text = strings.TrimLeft(text, " \t\r\n")
	return strings.ToLower(text[:min(len(text), 4096)])
}

func startsWith(text string, prefixes []string) bool {
	text = start(text)
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

func hasHeader(text string) bool {
	return startsWith(text, headers) || startsWith(text, windowsHeaders) || strings.Contains(start(text), "mime-version:")
}

// Warnings says why stored user data does not do what its author meant. It is fast enough for lists.
func Warnings(stored string) []string {
	var cause string
	switch firstLine, _, _ := strings.Cut(stored, "\n"); {
	case strings.TrimSpace(stored) == "":
		return nil
	case strings.HasPrefix(stored, gzipMagic[:1]):
		cause = "was compressed, and was destroyed when it was stored as text"
	case strings.Contains(stored, "\x00"):
		cause = "was in UTF-16 or binary, and was destroyed when it was stored as UTF-8"
	case strings.HasPrefix(stored, "\ufeff"):
		cause = "starts with a byte order mark, so cloud-init ignores it"
	case strings.Contains(stored, replacement):
		cause = "was not in UTF-8, and has lost its accented letters and other special characters"
	case strings.HasPrefix(firstLine, "#!") && strings.HasSuffix(firstLine, "\r"):
		cause = "is a script with Windows line ends, which Linux cannot run"
	case !hasHeader(stored):
		cause = "does not start with a line such as #cloud-config or #!/bin/sh, so cloud-init ignores it"
	default:
		return nil
	}
	return warningOf(cause)
}

// Review is like Warnings, and also parses a cloud-config document.
func Review(text string) []string {
	firstLine, _, _ := strings.Cut(text, "\n")
	if warnings := Warnings(text); warnings != nil || strings.TrimSpace(firstLine) != "#cloud-config" {
		return warnings
	}
	_, err := yamlfile.Parse("", []byte(text))
	if err == nil {
		return nil
	}
	problem := "is not valid YAML"
	if found := errorLine.FindStringSubmatch(err.Error()); found != nil {
		problem += " at line " + found[1]
	}
	return warningOf(problem + ", so cloud-init ignores it")
}

func warningOf(cause string) []string {
	return []string{"the user data " + cause + "; if the VM needs it, create the VM again"}
}
