package lxd

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// upload streams an image to the host and returns its fingerprint there.
func upload(ctx context.Context, c *lxdapi.Client, image hypervisor.Image, payload hypervisor.Payload) (string, error) {
	if unified := payload.Parts[partUnified]; unified.Reader != nil {
		return uploadUnified(ctx, c, image, unified)
	}
	for _, name := range []string{partMetadata, partSquashfs} {
		if payload.Parts[name].Reader == nil {
			return "", model.Errorf(model.CodeUnsupported, "image %s has no part %s: it was not built for LXD", image.ID, name)
		}
	}
	read, write := io.Pipe()
	form := multipart.NewWriter(write)
	sum := sha256.New()
	sent := make(chan error, 1)
	go func() {
		err := sendParts(form, payload, sum)
		write.CloseWithError(err) // nil ends the upload normally
		sent <- err
	}()
	fingerprint, err := postImage(ctx, c, image, form.FormDataContentType(), read)
	// The goroutine must end before the caller closes the payload. If it failed, the host's
	// error is only a consequence.
	read.CloseWithError(errUploadOver)
	if sendErr := <-sent; sendErr != nil && !errors.Is(sendErr, errUploadOver) && !errors.Is(sendErr, io.ErrClosedPipe) {
		return "", sendErr
	}
	return existingImage(ctx, c, fingerprint, sum, err)
}

// uploadUnified streams an image that is a single file.
func uploadUnified(ctx context.Context, c *lxdapi.Client, image hypervisor.Image, file hypervisor.Part) (string, error) {
	sum := sha256.New()
	body := &sizedReader{r: io.TeeReader(source{file.Reader}, sum), left: file.Size, name: partUnified}
	fingerprint, err := postImage(ctx, c, image, "application/octet-stream", body)
	if err != nil && body.err != nil {
		return "", body.err
	}
	return existingImage(ctx, c, fingerprint, sum, err)
}

// existingImage handles a failed upload. LXD refuses content that it already has, because
// the operator or another controller uploaded it: then that image is the result.
func existingImage(ctx context.Context, c *lxdapi.Client, fingerprint string, sum hash.Hash, err error) (string, error) {
	if err == nil {
		return fingerprint, nil
	}
	fingerprint = hex.EncodeToString(sum.Sum(nil))
	if c.Get(ctx, lxdapi.Path("images", fingerprint), &lxdapi.Image{}) == nil {
		return fingerprint, nil
	}
	return "", err
}

func postImage(ctx context.Context, c *lxdapi.Client, image hypervisor.Image, contentType string, body io.Reader) (string, error) {
	properties := url.Values{
		propertyImage: {image.ID}, propertySHA256: {image.SHA256}, "description": {image.Name},
	}.Encode()
	result, err := c.Upload(ctx, lxdapi.Path("images"), http.Header{
		"Content-Type": {contentType}, "X-LXD-properties": {properties}, "X-Incus-properties": {properties},
	}, body)
	if err != nil {
		return "", err
	}
	fingerprint, _ := result["fingerprint"].(string)
	if fingerprint == "" {
		return "", errors.New("the host did not report the image's fingerprint")
	}
	return fingerprint, nil
}

// sizedReader fails unless it reads exactly the expected number of bytes.
type sizedReader struct {
	r    io.Reader
	left int64
	name string
	err  error
}

func (s *sizedReader) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	s.left -= int64(n)
	if s.left < 0 || errors.Is(err, io.EOF) && s.left > 0 {
		err = errWrongSize(s.name)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}

func errWrongSize(part string) error {
	return model.Errorf(model.CodeImageUploadError, "the image's part %s has the wrong size: it is incomplete or damaged", part).
		WithAction("upload the image again")
}

var errUploadOver = errors.New("the host ended the upload")

// sourceError is an error of the image's source, not of the host.
type sourceError struct{ err error }

func (e *sourceError) Error() string { return e.err.Error() }

// source marks read errors, so that they can be distinguished from connection errors.
type source struct{ io.Reader }

func (s source) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	if err != nil && err != io.EOF {
		err = &sourceError{fmt.Errorf("read the image: %w", err)}
	}
	return n, err
}

func sendParts(form *multipart.Writer, payload hypervisor.Payload, sum hash.Hash) error {
	for _, p := range []struct{ field, name string }{{"metadata", partMetadata}, {"rootfs", partSquashfs}} {
		part := payload.Parts[p.name]
		w, err := form.CreateFormFile(p.field, p.name)
		if err != nil {
			return err
		}
		// One more byte than expected reveals a part that is too long.
		n, err := io.Copy(io.MultiWriter(w, sum), io.LimitReader(source{part.Reader}, part.Size+1))
		if err != nil {
			return err
		}
		if n != part.Size {
			return errWrongSize(p.name)
		}
	}
	return form.Close()
}
