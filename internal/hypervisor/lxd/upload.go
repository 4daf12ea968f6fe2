package lxd

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// upload streams an image to the host and returns its fingerprint there.
func upload(ctx context.Context, c *lxdapi.Client, imageType string, image hypervisor.Image, payload hypervisor.Payload) (string, error) {
	if imageType == typeMachine {
		return uploadQCOW2(ctx, c, image, payload.Parts[partQCOW2])
	}
	if unified := payload.Parts[partUnified]; unified.Reader != nil {
		return uploadUnified(ctx, c, image, unified)
	}
	for _, name := range []string{partMetadata, partSquashfs} {
		if payload.Parts[name].Reader == nil {
			return "", model.Errorf(model.CodeUnsupported, "image %s has no part %s: it was not built for LXD", image.ID, name)
		}
	}
	return uploadSplit(ctx, c, image,
		formFile{"metadata", driverkit.ReadPart(partMetadata, payload.Parts[partMetadata])},
		formFile{"rootfs", driverkit.ReadPart(partSquashfs, payload.Parts[partSquashfs])})
}

type formFile struct {
	name    string
	content io.Reader
}

// uploadSplit streams an image that consists of several files.
func uploadSplit(ctx context.Context, c *lxdapi.Client, image hypervisor.Image, files ...formFile) (string, error) {
	read, write := io.Pipe()
	form := multipart.NewWriter(write)
	sum := sha256.New()
	sent := make(chan error, 1)
	go func() {
		err := sendFiles(form, files, sum)
		write.CloseWithError(err) // nil ends the upload normally
		sent <- err
	}()
	fingerprint, err := postImage(ctx, c, imageProperties(image), form.FormDataContentType(), read)
	// The goroutine must end before the caller closes the payload. If it failed, the host's
	// error is only a consequence.
	read.CloseWithError(errUploadOver)
	if sendErr := <-sent; sendErr != nil && !errors.Is(sendErr, errUploadOver) && !errors.Is(sendErr, io.ErrClosedPipe) {
		return "", sendErr
	}
	return existingImage(ctx, c, fingerprint, sum, err)
}

// uploadUnified streams an image that is a single file. It sets our properties afterwards,
// because LXD 5.0 crashes if an upload has properties and the image's own metadata has none.
func uploadUnified(ctx context.Context, c *lxdapi.Client, image hypervisor.Image, file hypervisor.Part) (string, error) {
	sum := sha256.New()
	body := driverkit.ReadPart(partUnified, file)
	fingerprint, err := postImage(ctx, c, nil, "application/octet-stream", io.TeeReader(body, sum))
	if err == nil {
		_, err = c.Do(ctx, http.MethodPatch, lxdapi.Path("images", fingerprint), map[string]any{"properties": imageProperties(image)})
		return fingerprint, err
	}
	if body.Err() != nil {
		return "", body.Err()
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

func imageProperties(image hypervisor.Image) map[string]string {
	return map[string]string{propertyImage: image.ID, propertySHA256: image.SHA256, "description": image.Name}
}

func postImage(ctx context.Context, c *lxdapi.Client, properties map[string]string, contentType string, body io.Reader) (string, error) {
	header := http.Header{"Content-Type": {contentType}}
	if len(properties) > 0 {
		values := url.Values{}
		for name, value := range properties {
			values.Set(name, value)
		}
		header.Set("X-LXD-properties", values.Encode())
		header.Set("X-Incus-properties", values.Encode())
	}
	result, err := c.Upload(ctx, lxdapi.Path("images"), header, body)
	if err != nil {
		return "", err
	}
	fingerprint, _ := result["fingerprint"].(string)
	if fingerprint == "" {
		return "", errors.New("the host did not report the image's fingerprint")
	}
	return fingerprint, nil
}

var errUploadOver = errors.New("the host ended the upload")

func sendFiles(form *multipart.Writer, files []formFile, sum hash.Hash) error {
	for _, f := range files {
		w, err := form.CreateFormFile(f.name, f.name)
		if err != nil {
			return err
		}
		if _, err := io.Copy(io.MultiWriter(w, sum), f.content); err != nil {
			return err
		}
	}
	return form.Close()
}
