package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

const (
	signatureName = checksumsName + ".sig"
	// namespace keeps a signature for another purpose from passing as that of a release.
	namespace = "pleiad-release"
)

// signer signs with the SSH key in the file of this name. The empty one signs nothing.
type signer string

// newSigner tries the key in SIGNING_KEY, so that a wrong one does not fail at the end of a long build.
func newSigner(ctx context.Context) (signer, error) {
	key := os.Getenv("SIGNING_KEY")
	if key == "" {
		return "", nil
	}
	if strings.Contains(key, "PRIVATE KEY") {
		return "", errors.New("SIGNING_KEY has the content of a key; set it to the path of the key's file")
	}

	// A shell does not expand the tilde in every argument of make.
	if rest, inHome := strings.CutPrefix(key, "~/"); inHome {
		key = filepath.Join(os.Getenv("HOME"), rest)
	}

	s := signer(key)
	if _, err := s.sign(ctx, []byte("a trial")); err != nil {
		return "", fmt.Errorf(`%w; set SIGNING_KEY to the file of an SSH key, such as one from "ssh-keygen -t ed25519"`, err)
	}

	return s, nil
}

func (s signer) sign(ctx context.Context, message []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Hour) // it may ask for a passphrase
	defer cancel()

	var problem strings.Builder
	cmd := exec.CommandContext(ctx, "ssh-keygen", "-q", "-Y", "sign", "-n", namespace, "-f", string(s))
	cmd.Stdin, cmd.Stderr = bytes.NewReader(message), &problem
	signature, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("cannot sign with %s: %w: %s", s, err, strings.TrimSpace(problem.String()))
	}

	return signature, nil
}

// signChecksums replaces the signature in dist. The previous one is for other checksums.
func (s signer) signChecksums(ctx context.Context, dist string) error {
	file := filepath.Join(dist, signatureName)
	if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	if s == "" {
		fmt.Fprintf(os.Stderr, "Warning: %s is not signed; to sign it, run: SIGNING_KEY=FILE hack/release sign\n", checksumsName)
		return nil
	}

	checksums, err := os.ReadFile(filepath.Join(dist, checksumsName))
	if err != nil {
		return fmt.Errorf(`%w; run "make release" first`, err)
	}

	signature, err := s.sign(ctx, checksums)
	if err != nil {
		return err
	}

	return write(file, signature)
}
