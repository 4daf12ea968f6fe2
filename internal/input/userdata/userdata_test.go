package userdata

import (
	"bytes"
	"compress/gzip"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
	"golang.org/x/crypto/ssh"
)

const config = "#cloud-config\nusers:\n  - gecos: Müller\n"

func gzipped(text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write([]byte(text)) // cannot fail in memory
	_ = w.Close()
	return out.String()
}

func inUTF16(text string) string {
	data, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+text)))
	return string(data)
}

func withCRLF(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

func inBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) + "\n" }

func publicKey(t testing.TB) string {
	t.Helper()
	key, err := ssh.NewPublicKey(make(ed25519.PublicKey, ed25519.PublicKeySize))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}

// TestReadHoweverItWasSaved applies random combinations of changes, in the order in which files get them.
func TestReadHoweverItWasSaved(t *testing.T) {
	const mime = "Content-Type: multipart/mixed; boundary=b\nMIME-Version: 1.0\n\n--b\nContent-Type: text/x-shellscript\n\n#!/bin/sh\ntrue\n--b--\n"
	same := func(text string) string { return text }
	steps := [][]func(string) string{
		{same, withCRLF, func(text string) string { return strings.ReplaceAll(text, "\n", "\r") }},
		{same, inUTF16, func(text string) string { return "\ufeff" + text }},
		{same, gzipped, func(text string) string { return inBase64(gzipped(text)) }},
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		want := []string{config, "#!/bin/sh\necho 日本\n", mime}[random.IntN(3)]
		file := want
		for _, choices := range steps {
			file = choices[random.IntN(len(choices))](file)
		}
		if got, err := Read([]byte(file)); got != want || Review(got) != nil {
			t.Fatalf("%q: got %q, %v and warnings %q, want %q", file, got, err, Review(got), want)
		}
	}
	if got, err := Read([]byte("---\n" + config)); got != config {
		t.Errorf("got %q, %v, want the header first", got, err)
	}
	if got, err := Read([]byte("rem cmd\r\ndir\r\n")); got != "rem cmd\r\ndir\r\n" {
		t.Errorf("got %q, %v, want the line ends of a script for Windows", got, err)
	}
}

func TestReadRefusals(t *testing.T) {
	key := publicKey(t)
	for _, tt := range []struct{ file, want string }{
		{strings.Replace(config, "ü", "\xfc", 1), "line 3 is not valid UTF-8"},
		{strings.Replace(config, "ü", "\ufffd", 1), "line 3 has the character U+FFFD"},
		{gzipped(config)[:20], "incomplete"},
		{gzipped(strings.Repeat("x", Limit+1)), "limit"},
		{gzipped(strings.Repeat("x", 100*Limit)), "limit"},
		{"-----BEGIN OPENSSH PRIVATE KEY-----\nsecret\n", "private key"},
		{"PuTTY-User-Key-File-3: ssh-ed25519\nsecret\n", "private key"},
		{key[:40] + "\n" + key[40:], "line 1 is not a whole public SSH key"},
	} {
		if _, err := Read([]byte(tt.file)); err == nil || !strings.Contains(err.Error(), tt.want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%.40q: got %v, want an error with %q", tt.file, err, tt.want)
		}
	}
}

func TestKeys(t *testing.T) {
	key := publicKey(t)
	blob := strings.Fields(key)[1]
	putty := "---- BEGIN SSH2 PUBLIC KEY ----\nComment: \"a \\\nlaptop\"\n" + blob[:64] + "\n" + blob[64:] + "\n---- END SSH2 PUBLIC KEY ----\n"
	for file, want := range map[string][]string{
		key + ` corp\jörg: "#1"`:                   {key + ` corp\jörg: "#1"`},
		inUTF16(withCRLF(key + " a\n")):            {key + " a"},
		strings.ReplaceAll(putty, "-\n", "- \n"):   {key},
		withCRLF(putty):                            {key},
		"# team\n\nrestrict " + key + "\n" + putty: {"restrict " + key, key},
	} {
		text, err := Read([]byte(file))
		var got struct {
			Keys []string `yaml:"ssh_authorized_keys"`
		}
		if err == nil {
			err = yaml.Unmarshal([]byte(text), &got)
		}
		if err != nil || !slices.Equal(got.Keys, want) || Review(text) != nil {
			t.Errorf("%q: got keys %q, %v, want %q", file, got.Keys, err, want)
		}
	}
}

func TestWarnings(t *testing.T) {
	stored := func(file string) string { return strings.ToValidUTF8(file, "\ufffd") }
	for _, tt := range []struct{ text, want string }{
		{stored(gzipped(config)), "compressed"},
		{stored(inUTF16(config)), "UTF-16"},
		{"\ufeff" + config, "byte order mark"},
		{stored(strings.Replace(config, "ü", "\xfc", 1)), "accented"},
		{"#!/bin/sh\r\ntrue\r\n", "Windows line ends"},
		{"users: []\n", "does not start with"},
		{config + "\tpassword: secret\n", "is not valid YAML at line"},
		{"## template: jinja\n#cloud-config\n{% if a %}\n", ""},
		{withCRLF(config), ""},
		{"", ""},
	} {
		got := strings.Join(Review(tt.text), "")
		if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%q: got warning %q, want %q", tt.text, got, tt.want)
		}
	}
}

// FuzzRead checks that accepted data survives JSON, which carries it to the server and the store.
func FuzzRead(f *testing.F) {
	for _, seed := range []string{config, gzipped(config), inUTF16(config), inBase64(gzipped(config)), publicKey(f)} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		text, err := Read(file)
		if err == nil && (!utf8.ValidString(text) || strings.ContainsAny(text, "\x00\ufffd") || utf8.RuneCountInString(text) > Limit) {
			t.Errorf("got %q, want valid text within the limit", text)
		}
	})
}

func TestWrongHeaderGetsAWarning(t *testing.T) {
	if got := Warnings("#cloud-init\npackages: [jq]\n"); len(got) != 1 {
		t.Errorf("got %q, want one warning", got)
	}
}
