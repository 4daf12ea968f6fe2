package pki

import (
	"bytes"
	"crypto/rand"
	"strings"
	"testing"
)

// FuzzParsePEM checks that an accepted key can sign, and that an accepted certificate really
// is a certificate.
func FuzzParsePEM(f *testing.F) {
	a := authority(f, "ours")
	_, key, err := NewRequest()
	if err != nil {
		f.Fatal(err)
	}
	for _, text := range [][]byte{
		a.Certificate(), a.Pair().Key, key, append(bytes.Clone(key), key...), bytes.ToLower(key),
		bytes.ReplaceAll(key, []byte("PRIVATE"), []byte("EC PRIVATE")), key[:len(key)/2], nil,
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if key, err := ParseKey(text); err == nil {
			digest := bytes.Repeat([]byte{1}, 32)
			if _, err := key.Sign(rand.Reader, digest, nil); err != nil {
				t.Errorf("an accepted key cannot sign: %v", err)
			}
		}
		if c, err := ParseCertificate(text); err == nil && (len(c.Raw) == 0 || !bytes.Contains(text, []byte("BEGIN CERTIFICATE"))) {
			t.Errorf("accepted as a certificate: %q", text)
		}
	})
}

// FuzzParseFingerprint checks that fingerprints survive formatting.
func FuzzParseFingerprint(f *testing.F) {
	plain := Fingerprint([]byte("abc"))
	f.Add(plain)
	f.Add(FormatFingerprint(plain))
	f.Add(" SHA256:" + strings.ReplaceAll(FormatFingerprint(plain), ":", " ") + "\n")
	f.Add("sha256:sha256:")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := ParseFingerprint(text)
		if err != nil {
			if got != "" || len(err.Error()) > 1000 {
				t.Errorf("got %q with error %v", got, err)
			}
			return
		}
		if len(got) != 64 || strings.Trim(got, "0123456789abcdef") != "" {
			t.Errorf("%q: got %q, want 64 lower-case hexadecimal digits", text, got)
		}
		if again, err := ParseFingerprint(FormatFingerprint(got)); err != nil || again != got {
			t.Errorf("%q is formatted as %q and parsed as %q, error %v", got, FormatFingerprint(got), again, err)
		}
	})
}
