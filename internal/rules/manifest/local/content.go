package local

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userdata"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store/imagefile"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// complete adds to a document what it refers to.
func (l Loader) complete(ctx context.Context, o Object) error {
	var errs []error
	manifest.EachSecret(o.Document, func(field string, s *manifest.Secret) {
		var err error
		if s.Value, err = l.secret(o.Dir, field, *s); err != nil {
			errs = append(errs, o.File.Errorf(field, "%w", err))
		}
	})
	if image, ok := o.Document.(*manifest.Image); ok {
		if err := DescribeImage(ctx, o.Dir, image); err != nil {
			errs = append(errs, o.File.Errorf("file", "%w", err))
		}
	}
	return errors.Join(errs...)
}

// secret returns "" for a variable that is not set. The server knows whether it needs the value.
func (l Loader) secret(dir, field string, s manifest.Secret) (string, error) {
	switch {
	case s.Env != "" && s.File != "":
		return "", errors.New("has both a file and a variable; remove one of them")
	case s.File == "":
		return DecodeSecret(field, []byte(l.Getenv(s.Env)))
	}
	path, err := userfile.Path(dir, s.File)
	if err != nil {
		return "", err
	}
	data, err := userfile.Read(path, userfile.Small)
	if err != nil {
		return "", err
	}
	return DecodeSecret(field, data)
}

// DecodeSecret reads the value of a secret field, however it was saved.
func DecodeSecret(field string, data []byte) (string, error) {
	if field == "userData" {
		return userdata.Read(data)
	}
	return input.Secret(data)
}

// OpenImage opens the file of an image.
func OpenImage(dir string, d *manifest.Image) (*os.File, error) {
	path, err := userfile.Path(dir, d.File)
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	return os.Open(path)
}

// DescribeImage adds the checksum and the manifest of its file to a document. With a checksum, the file may be absent.
func DescribeImage(ctx context.Context, dir string, d *manifest.Image) error {
	f, err := OpenImage(dir, d)
	if errors.Is(err, fs.ErrNotExist) && (d.SHA256 != "" || d.File == "") {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it is only read
	hash := sha256.New()
	size, err := io.Copy(hash, f)
	if err != nil {
		return err
	}
	sum := hex.EncodeToString(hash.Sum(nil))
	if d.SHA256 != "" && !strings.EqualFold(d.SHA256, sum) {
		return fmt.Errorf("the SHA-256 of %s is %s; correct the field sha256, or get the right file", d.File, sum)
	}
	d.SHA256 = sum
	d.Manifest, err = manifestOf(ctx, io.NewSectionReader(f, 0, size))
	return err
}

func manifestOf(ctx context.Context, file io.Reader) (string, error) {
	content, err := imagefile.Decompress(ctx, file)
	if err != nil {
		return "", err
	}
	m, err := archive.ReadManifest(content)
	if errors.Is(err, archive.ErrNotImage) {
		return manifest.NoArchive, nil
	} else if err != nil {
		return "", err
	}
	text, err := json.Marshal(m)
	return string(text), err
}
