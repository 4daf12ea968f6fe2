package archive

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// Describe reads the file name and returns its description as a payload with the
// given path and format.
func Describe(name, path string, format Format) (Payload, error) {
	f, err := os.Open(name)
	if err != nil {
		return Payload{}, err
	}
	defer f.Close()
	return DescribeReader(f, path, format)
}

// DescribeReader is like Describe for the content of r.
func DescribeReader(r io.Reader, path string, format Format) (Payload, error) {
	sum := sha256.New()
	n, err := io.CopyBuffer(sum, r, make([]byte, copyBuffer))
	if err != nil {
		return Payload{}, err
	}
	return Payload{Path: path, Format: format, Size: n, SHA256: hex.EncodeToString(sum.Sum(nil))}, nil
}

// Write writes an archive to w: the manifest m, followed by the payloads, which it
// reads from their paths below dir. It fails if the size of a file differs from the
// manifest, but does not verify checksums. The output is reproducible.
func Write(w io.Writer, m *Manifest, dir string) error {
	tw := tar.NewWriter(w)
	if err := m.write(tw); err != nil {
		return err
	}
	for _, p := range m.Payloads {
		if err := m.writeHeader(tw, p.Path, p.Size); err != nil {
			return err
		}
		if err := writeFile(tw, filepath.Join(dir, filepath.FromSlash(p.Path))); err != nil {
			return fmt.Errorf("payload %s: %w", p.Path, err)
		}
	}
	return tw.Close() // fails if the last payload is too short
}

// Wrap returns an archive whose only payload is p. It streams the content.
func Wrap(m Manifest, p Payload, content io.Reader) (io.Reader, error) {
	m.Payloads = []Payload{p}
	var head bytes.Buffer
	tw := tar.NewWriter(&head)
	if err := errors.Join(m.write(tw), m.writeHeader(tw, p.Path, p.Size)); err != nil {
		return nil, err
	}
	const block = 512 // a tar pads each entry to a block, and ends with two empty ones
	end := make([]byte, (block-p.Size%block)%block+2*block)
	return io.MultiReader(&head, content, bytes.NewReader(end)), nil
}

func (m *Manifest) write(tw *tar.Writer) error {
	if err := m.Validate(); err != nil {
		return err
	}
	data, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	data = append(data, '\n')
	if len(data) > MaxManifestSize {
		return fmt.Errorf("%w: manifest has %d bytes, limit is %d", ErrInvalid, len(data), MaxManifestSize)
	}
	if err := m.writeHeader(tw, ManifestName, int64(len(data))); err != nil {
		return err
	}
	_, err = tw.Write(data)
	return err
}

func (m *Manifest) writeHeader(tw *tar.Writer, name string, size int64) error {
	return tw.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o644, ModTime: m.Created.UTC()})
}

func writeFile(w io.Writer, name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.CopyBuffer(w, f, make([]byte, copyBuffer))
	return err
}
