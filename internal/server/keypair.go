package server

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
)

// readKeyPair reads the files of the settings PREFIX-cert and PREFIX-key, which can be one file.
// The chain starts with the key's certificate.
func readKeyPair(prefix, certificateFile, keyFile string) (pair tls.Certificate, chain []*x509.Certificate, err error) {
	if chain, err = readChain(certificateFile); err != nil {
		return pair, nil, fmt.Errorf("%s-cert: %w", prefix, err)
	}
	key, err := readKey(keyFile)
	if err != nil {
		return pair, nil, fmt.Errorf("%s-key: %w", prefix, err)
	}
	at := slices.IndexFunc(chain, func(c *x509.Certificate) bool {
		public, ok := c.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
		return ok && public.Equal(key.Public())
	})
	if at < 0 {
		return pair, nil, fmt.Errorf("the certificate in %s does not match the key in %s; use the key that the certificate was requested with", certificateFile, keyFile)
	}
	chain = slices.Concat(chain[at:at+1], chain[:at], chain[at+1:]) // some CAs deliver the root first
	pair = tls.Certificate{PrivateKey: key, Leaf: chain[0]}
	for _, link := range chain {
		pair.Certificate = append(pair.Certificate, link.Raw)
	}
	return pair, chain, nil
}

func readBlocks(file string) ([]*pem.Block, error) {
	content, err := userfile.Read(file, userfile.Medium)
	if errors.Is(err, os.ErrPermission) {
		return nil, fmt.Errorf("%w; let the server's user read it", err)
	}
	if err != nil {
		return nil, err
	}
	blocks, err := input.Blocks(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return blocks, nil
}

// readChain returns the certificates of a file, which can also hold a key and its parameters.
func readChain(file string) (chain []*x509.Certificate, err error) {
	blocks, err := readBlocks(file)
	if err != nil {
		return nil, err
	}
	for i, b := range blocks {
		if strings.HasSuffix(b.Type, " KEY") || strings.HasSuffix(b.Type, " PARAMETERS") || b.Type == "X509 CRL" {
			continue
		}
		certificates, err := input.CertificatesOf(b)
		if err != nil {
			return nil, fmt.Errorf("%s: block %d is %w", file, i+1, err)
		}
		chain = append(chain, certificates...)
	}
	if len(chain) == 0 {
		return nil, fmt.Errorf("%s: %w", file, input.ErrNoCertificate)
	}
	return chain, nil
}

// readKey parses the key itself, because crypto/tls cannot tell a wrong key from a wrong order of certificates.
func readKey(file string) (crypto.Signer, error) {
	blocks, err := readBlocks(file)
	if err != nil {
		return nil, err
	}
	for _, b := range blocks {
		switch {
		case b.Type == "ENCRYPTED PRIVATE KEY":
			return nil, fmt.Errorf(`the key in %s has a passphrase; remove it with "openssl pkey"`, file)
		case b.Type == "PKCS12":
			return nil, fmt.Errorf(`%s is in PKCS #12 format; convert it with "openssl pkcs12 -noenc"`, file)
		case strings.HasSuffix(b.Type, "PRIVATE KEY"):
			if key, ok := parseKey(b.Bytes).(crypto.Signer); ok {
				return key, nil
			}
			return nil, fmt.Errorf("the key in %s is not a valid RSA, ECDSA or Ed25519 key", file)
		}
	}
	return nil, fmt.Errorf("%s contains no private key in PEM or DER format", file)
}

// parseKey tries each encoding, because a file in DER has no label. It returns nil if none fits.
func parseKey(der []byte) crypto.PrivateKey {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key
	}
	return nil
}
