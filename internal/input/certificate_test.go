package input

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/smallstep/pkcs7"
)

var testKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func newCertificate(t testing.TB, name string) []byte {
	t.Helper()
	template := &x509.Certificate{SerialNumber: big.NewInt(0x7abcde), Subject: pkix.Name{CommonName: name}}
	der, err := x509.CreateCertificate(nil, template, template, testKey.Public(), testKey)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func asPEM(label string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
}

func certificateFiles(t testing.TB) (files map[string][]byte, want string) {
	root, issuing := newCertificate(t, "root"), newCertificate(t, "issuing")
	first, second := asPEM("CERTIFICATE", root), asPEM("CERTIFICATE", issuing)
	chain, err := pkcs7.DegenerateCertificate(slices.Concat(root, issuing))
	if err != nil {
		t.Fatal(err)
	}
	want = first + second
	files = savedForms(want)
	for form, text := range map[string]string{
		"joined without a line break":  strings.TrimSpace(first) + second,
		"joined with a BOM each":       "\ufeff" + first + "\ufeff" + second,
		"indented":                     "    " + strings.ReplaceAll(want, "\n", "\n    "),
		"on one line":                  strings.ReplaceAll(want, "\n", " "),
		"with escaped line breaks":     strings.ReplaceAll(want, "\n", `\n`),
		"with comments in a code page": "# M\xfcller\n" + first + "subject=issuing\n" + second,
		"with a duplicate":             want + first,
		"DER":                          string(root) + string(issuing),
		"PKCS #7":                      string(chain),
		"PKCS #7 in PEM":               asPEM("PKCS7", chain),
		"PKCS #7 as Windows labels it": asPEM("CERTIFICATE", chain),
		"base64":                       base64.StdEncoding.EncodeToString(chain) + "\r\n",
	} {
		files[form] = []byte(text)
	}
	return files, want
}

func TestCertificatesInEveryForm(t *testing.T) {
	files, want := certificateFiles(t)
	for form, data := range files {
		if got, err := Certificates(data); err != nil || PEM(got) != want {
			t.Errorf("%s: got %d certificates and %v, want both", form, len(got), err)
		}
	}
}

func TestCertificatesNameTheCause(t *testing.T) {
	der := newCertificate(t, "root")
	good := asPEM("CERTIFICATE", der)
	key, err := x509.MarshalPKCS8PrivateKey(testKey)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"":                                      "no certificate",
		"<html>Not Found</html>":                "no certificate",
		good + good[:100]:                       "block 2 has no END line",
		good[100:] + good:                       "no BEGIN line",
		strings.Replace(good, "\n", "\n*", 1):   "block 1 is not valid base64",
		good + asPEM("PRIVATE KEY", key):        "block 2 is a private key",
		string(key):                             "block 1 is a private key",
		"\x30\x05\x02\x01\x03\x30\x00":          "PKCS #12",
		asPEM("CERTIFICATE REQUEST", der):       "a request for a certificate",
		asPEM("X509 CRL", der):                  "not a certificate",
		asPEM("CERTIFICATE", der[:len(der)-10]): "not a valid certificate",
		string(bytes.Replace(der, []byte{0x7a, 0xbc, 0xde}, []byte{0xfa, 0xbc, 0xde}, 1)): "negative serial number",
	} {
		_, err := Certificates([]byte(text))
		wantError(t, text, err, want)
	}
	if _, err := Certificates(key); !errors.Is(err, ErrPrivateKey) {
		t.Errorf("got %v, want ErrPrivateKey", err)
	}
}

func TestACutBundleNeverLosesABegunCertificateSilently(t *testing.T) {
	_, whole := certificateFiles(t)
	random := rand.New(rand.NewPCG(11, 12))
	for range 500 {
		cut := whole[:random.IntN(len(whole))]
		if got, err := Certificates([]byte(cut)); err == nil && len(got) != strings.Count(cut, "-----BEGIN") {
			t.Fatalf("got %d certificates from %q, want an error", len(got), cut)
		}
	}
}

func FuzzCertificates(f *testing.F) {
	files, _ := certificateFiles(f)
	for _, data := range files {
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		certificates, err := Certificates(data)
		if err != nil {
			return
		}
		if again, err := Certificates([]byte(PEM(certificates))); err != nil || PEM(again) != PEM(certificates) {
			t.Fatalf("got %d certificates and %v, want the same %d", len(again), err, len(certificates))
		}
	})
}

func TestNoCertificateIsLost(t *testing.T) {
	first, second := asPEM("CERTIFICATE", newCertificate(t, "a")), asPEM("CERTIFICATE", newCertificate(t, "b"))
	wide := "\xff\xfe" + strings.Join(strings.Split(second, ""), "\x00") + "\x00"
	for i, text := range []string{first + wide, wide + first, wide + first + "\n"} {
		if got, err := Certificates([]byte(text)); len(got) != 2 {
			t.Errorf("mixed file %d: got %d certificates and %v, want 2", i, len(got), err)
		}
	}
	for _, dashes := range []string{"—–", "----", "\x97\x96"} {
		if got, err := Certificates([]byte(first + strings.ReplaceAll(second, "-----", dashes))); err == nil {
			t.Errorf("%q: got %d certificates, want an error", dashes, len(got))
		}
	}
}
