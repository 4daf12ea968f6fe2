package input

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/smallstep/pkcs7"
)

// ErrPrivateKey is part of the error about a private key among certificates.
var ErrPrivateKey = errors.New("a private key")

// ErrNoCertificate means that a file is empty, or has only other text.
var ErrNoCertificate = errors.New("there is no certificate in PEM, DER or PKCS #7 format")

// Certificates returns the certificates in a file, in order and without duplicates. The file can be
// PEM, DER, PKCS #7, or one of the last two in base64. It must not contain anything else, except
// for text between PEM blocks.
func Certificates(data []byte) ([]*x509.Certificate, error) {
	blocks, err := Blocks(data)
	if err != nil {
		return nil, err
	}
	var all []*x509.Certificate
	for i, block := range blocks {
		certificates, err := CertificatesOf(block)
		if err != nil {
			return nil, fmt.Errorf("block %d is %w", i+1, err)
		}
		for _, c := range certificates {
			if !slices.ContainsFunc(all, c.Equal) {
				all = append(all, c)
			}
		}
	}
	if len(all) == 0 {
		return nil, ErrNoCertificate
	}
	return all, nil
}

// PEM returns certificates as PEM blocks without text between them.
func PEM(certificates []*x509.Certificate) string {
	var b bytes.Buffer
	for _, c := range certificates {
		b.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	return b.String()
}

// CertificatesOf returns the certificates in one block. Its errors complete "the block is".
func CertificatesOf(block *pem.Block) ([]*x509.Certificate, error) {
	switch {
	case strings.Contains(block.Type, "PRIVATE KEY"):
		return nil, ErrPrivateKey
	case block.Type == "PKCS12":
		return nil, errors.New("in PKCS #12 format, which can hold a key; export the certificates as PEM, DER or PKCS #7")
	case strings.Contains(block.Type, "CERTIFICATE REQUEST"):
		return nil, errors.New("a request for a certificate; use the certificate that the CA issued for it")
	case block.Type == "TRUSTED CERTIFICATE":
		return nil, errors.New(`a certificate with OpenSSL's trust settings, which would be lost; convert it with "openssl x509 -in FILE"`)
	case !slices.Contains([]string{"CERTIFICATE", "X509 CERTIFICATE", "PKCS7", "CMS"}, block.Type):
		return nil, errors.New("not a certificate; remove it")
	}
	// Windows labels PKCS #7 as CERTIFICATE, so the content decides.
	encoded := [][]byte{block.Bytes}
	if chain, err := pkcs7.Parse(block.Bytes); err == nil {
		encoded = nil
		for _, c := range chain.Certificates {
			encoded = append(encoded, c.Raw) // the library accepts certificates that Go programs refuse
		}
	}
	var certificates []*x509.Certificate
	for _, der := range encoded {
		parsed, err := x509.ParseCertificates(der)
		if err != nil {
			return nil, fmt.Errorf("not a valid certificate (%s); ask its issuer for a valid one", strings.TrimPrefix(err.Error(), "x509: "))
		}
		certificates = append(certificates, parsed...)
	}
	return certificates, nil
}

var (
	blockStart = regexp.MustCompile(`-----BEGIN ([A-Z0-9 #]+)-----`)
	// anyBlockStart also matches a block whose hyphens were replaced or lost, in any encoding.
	anyBlockStart = regexp.MustCompile(`BEGIN[\s\pZ][A-Z0-9 ]*(CERTIFICATE|KEY|PKCS7|CMS)[^A-Za-z0-9#]+[A-Za-z0-9+/]{40}`)
	// blank also matches line breaks that were escaped for JSON or for a variable.
	blank = regexp.MustCompile(`[\s\pZ]+|\\[nr]`)
)

// Blocks returns the certificates and keys in a file as PEM blocks. Unlike encoding/pem it skips no
// block, and it reads blocks that are indented, joined, or on one line. A file in DER is one block.
func Blocks(data []byte) ([]*pem.Block, error) {
	if block := derBlock(data); block != nil {
		return []*pem.Block{block}, nil
	}
	text := pemText(data)
	pieces := strings.Split(text, "-----BEGIN")
	if strings.Count(text, "-----END") >= len(pieces) {
		return nil, errors.New("a PEM block has no BEGIN line; check that the file is complete")
	}
	if len(anyBlockStart.FindAllString(text, -1)) >= len(pieces) {
		return nil, errors.New("a PEM block does not start with five plain hyphens, which word processors replace; copy it again from the original file")
	}
	var blocks []*pem.Block
	for i, piece := range pieces[1:] {
		block, err := pemBlock("-----BEGIN" + piece)
		if err != nil {
			return nil, fmt.Errorf("block %d %w", i+1, err)
		}
		blocks = append(blocks, block)
	}
	if der, err := fromBase64(text); err == nil && derBlock(der) != nil {
		blocks = append(blocks, derBlock(der))
	}
	return blocks, nil
}

// pemText returns a file's text, with every block readable. Appending to a file can mix UTF-8 and UTF-16.
// Blocks are ASCII, so dropping zero bytes decodes them, and the text between them does not matter.
func pemText(data []byte) string {
	ascii := strings.ReplaceAll(string(data), "\x00", "")
	if text, err := Text(data); err == nil && strings.Count(text, "BEGIN") >= strings.Count(ascii, "BEGIN") {
		return text
	}
	return ascii
}

// pemBlock reads the block at the start of text.
func pemBlock(text string) (*pem.Block, error) {
	start := blockStart.FindStringSubmatch(text)
	if start == nil {
		return nil, errors.New("has a damaged BEGIN line; copy the file again")
	}
	body, _, complete := strings.Cut(text[len(start[0]):], "-----END "+start[1]+"-----")
	if !complete {
		return nil, errors.New("has no END line; check that the file is complete")
	}
	if strings.Contains(body, "Proc-Type: 4,ENCRYPTED") {
		return &pem.Block{Type: "ENCRYPTED PRIVATE KEY"}, nil
	}
	der, err := fromBase64(body)
	if err != nil {
		return nil, errors.New("is not valid base64; copy the file again")
	}
	return &pem.Block{Type: start[1], Bytes: der}, nil
}

func fromBase64(text string) ([]byte, error) {
	return base64.StdEncoding.DecodeString(blank.ReplaceAllString(text, ""))
}

// derBlock returns data as a block if it is an ASN.1 sequence, and otherwise nil. Keys start with
// their version, and so does PKCS #12, whose version is 3.
func derBlock(data []byte) *pem.Block {
	var outer, first asn1.RawValue
	if _, err := asn1.Unmarshal(data, &outer); err != nil || outer.Tag != asn1.TagSequence || outer.Class != asn1.ClassUniversal {
		return nil
	}
	switch _, err := asn1.Unmarshal(outer.Bytes, &first); {
	case err != nil || first.Class != asn1.ClassUniversal:
		return nil
	case first.Tag == asn1.TagSequence || first.Tag == asn1.TagOID:
		return &pem.Block{Type: "CERTIFICATE", Bytes: data}
	case first.Tag != asn1.TagInteger:
		return nil
	case bytes.Equal(first.Bytes, []byte{3}):
		return &pem.Block{Type: "PKCS12", Bytes: data}
	}
	return &pem.Block{Type: "PRIVATE KEY", Bytes: data}
}
