package ironic

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	imageFormat = "qcow2"
	// imagePath is the directory of the web server in front of Ironic.
	imagePath = "/pleiad-images"
)

func imageFile(id string) string { return url.PathEscape(id) + "." + imageFormat }

// checksumFile is written last and deleted first, so an image that has one is complete.
func checksumFile(id string) string { return imageFile(id) + ".sha256" }

// fileRequest is a request for a file in the directory of images.
type fileRequest struct {
	method, name string
	body         io.Reader
	anonymous    bool
}

// file returns the status of a request, and the start of the answer.
func (a *api) file(ctx context.Context, f fileRequest) (status int, content string, _ error) {
	r, err := http.NewRequestWithContext(ctx, f.method, "https://"+a.transport.address+imagePath+"/"+f.name, f.body)
	if err != nil {
		return 0, "", err
	}
	if !f.anonymous {
		r.SetBasicAuth(a.username, a.password)
	}
	answer, err := a.transport.RoundTrip(r)
	if err != nil {
		return 0, "", err
	}
	defer answer.Body.Close()
	start, err := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
	return answer.StatusCode, string(start), err
}

// transfer is like api.file, and fails unless the request succeeds. A file that does not exist is empty.
func (d *Driver) transfer(ctx context.Context, method, name string, body io.Reader) (string, error) {
	status, content, err := d.api.file(ctx, fileRequest{method: method, name: name, body: body})
	switch {
	case err != nil, status < http.StatusMultipleChoices:
		return content, err
	case status == http.StatusNotFound && method != http.MethodPut:
		return "", nil
	}
	action := "set up that directory; " + seeGuide
	if status >= http.StatusInternalServerError {
		action = "check that the web server may write to the directory, and that its disk has room"
	}
	return "", d.errorf("answered %s in %s with %d %s", method, imagePath, status, http.StatusText(status)).WithAction("%s", action)
}

// checksumOf returns the SHA-256 of an image, or "" if the host does not have it.
func (d *Driver) checksumOf(ctx context.Context, id string) (string, error) {
	text, err := d.transfer(ctx, http.MethodGet, checksumFile(id), nil)
	if sum, invalid := hex.DecodeString(text); err != nil || invalid != nil || len(sum) != sha256.Size {
		return "", err
	}
	status, _, err := d.api.file(ctx, fileRequest{method: http.MethodHead, name: imageFile(id)})
	if err != nil || status == http.StatusNotFound {
		return "", err
	}
	return text, nil
}

// EnsureImage implements hypervisor.Driver.
func (d *Driver) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	return d.change(ctx, "store image", image.ID, uploadTimeout, func(ctx context.Context) error {
		if checksum, err := d.checksumOf(ctx, image.ID); err != nil || checksum != "" {
			return err
		}
		return driverkit.WithPayload(image, open, func(p hypervisor.Payload) error {
			part, ok := p.Parts[imageFormat]
			if !ok {
				return model.Errorf(model.CodeUnsupported, "image %s has no disk that Ironic can deploy", image.Name).
					WithAction("build it with 'pleiad image build KIND --format qcow2'")
			}
			return d.upload(ctx, image.ID, driverkit.ReadPart(imageFormat, part))
		})
	})
}

func (d *Driver) upload(ctx context.Context, id string, content io.Reader) error {
	hash := sha256.New()
	err := hypervisor.Pipe(
		func(w io.Writer) error { _, err := io.Copy(io.MultiWriter(w, hash), content); return err },
		func(r io.Reader) error {
			_, err := d.transfer(ctx, http.MethodPut, imageFile(id), io.NopCloser(r))
			return err
		})
	if err == nil {
		_, err = d.transfer(ctx, http.MethodPut, checksumFile(id), strings.NewReader(hex.EncodeToString(hash.Sum(nil))))
	}
	return err
}

// DeleteImage implements hypervisor.Driver.
func (d *Driver) DeleteImage(ctx context.Context, id string) error {
	return d.change(ctx, "delete image", id, queryTimeout, func(ctx context.Context) error {
		if _, err := d.transfer(ctx, http.MethodDelete, checksumFile(id), nil); err != nil {
			return err
		}
		_, err := d.transfer(ctx, http.MethodDelete, imageFile(id), nil)
		return err
	})
}
