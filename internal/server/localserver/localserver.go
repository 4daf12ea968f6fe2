// Package localserver lets commands find the server on their own machine, through the files in
// its data directory.
package localserver

import (
	"cmp"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/server/settings"
)

// DefaultDataDir is the data directory of a server whose settings name no other.
const DefaultDataDir = "/var/lib/pleiad/server"

// Files in the data directory.
const (
	TokenFile       = "admin.token"
	CertificateFile = "server.pem"
	urlFile         = "server.url"
)

// ErrNone means that no server has started with the data directory.
var ErrNone = errors.New("no server has started on this machine")

// Server says how to connect to the local server as its administrator.
type Server struct {
	// URL works on this machine, but not necessarily on others.
	URL string
	// PublicURL is the one for people on other machines, which setup links start with.
	PublicURL string
	// Fingerprint is the SHA-256 of the installation's CA.
	Fingerprint string
	// TokenFile is the path of the administrator's token.
	TokenFile string
	// SealKey is the path of the key that encrypts the store, unless a flag of the server names another.
	SealKey string
}

// Announce records the URLs of the server that uses a data directory.
func Announce(dataDir, url, publicURL string) error {
	return atomicfile.Write(filepath.Join(dataDir, urlFile), []byte(url+"\n"+publicURL+"\n"), 0o600)
}

// Find returns the server of the data directory that the environment or the file of settings names.
// The server may have stopped.
func Find(getenv func(string) string) (Server, error) {
	sources, err := settings.Read("", getenv)
	if err != nil {
		return Server{}, err
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	dir := flags.String("data-dir", DefaultDataDir, "`DIRECTORY`")
	key := flags.String("seal-key", "", "`FILE`")
	if err := sources.Apply(flags); err != nil {
		return Server{}, err
	}
	urls, err := os.ReadFile(filepath.Join(*dir, urlFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Server{}, fmt.Errorf("%w with the data directory %s", ErrNone, *dir)
	case errors.Is(err, fs.ErrPermission):
		return Server{}, fmt.Errorf("cannot read the server's data directory %s: %w; run the command with sudo", *dir, fs.ErrPermission)
	case err != nil:
		return Server{}, err
	}
	fingerprint, err := issuer(filepath.Join(*dir, CertificateFile))
	url, publicURL, _ := strings.Cut(strings.TrimSpace(string(urls)), "\n")
	return Server{url, publicURL, fingerprint, filepath.Join(*dir, TokenFile), cmp.Or(*key, filepath.Join(*dir, "seal.key"))}, err
}

// issuer returns the fingerprint of the last certificate in a file, which is the CA.
func issuer(file string) (fingerprint string, err error) {
	rest, err := os.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("read the server's certificate: %w", err)
	}
	for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			fingerprint = pki.Fingerprint(block.Bytes)
		}
	}
	if fingerprint == "" {
		return "", fmt.Errorf("%s contains no certificate; restart the server to replace it", file)
	}
	return fingerprint, nil
}
