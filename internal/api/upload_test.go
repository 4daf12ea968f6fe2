package api

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// imageForm returns the body of an upload as Photon's clients send it.
func imageForm(replication, name, content string) (body, contentType string) {
	var form bytes.Buffer
	w := multipart.NewWriter(&form)
	if replication != "" {
		_ = w.WriteField("ImageReplication", replication)
	}
	part, _ := w.CreateFormFile("file", name)
	_, _ = io.WriteString(part, content)
	_ = w.Close()
	return form.String(), w.FormDataContentType()
}

func TestUpload(t *testing.T) {
	f := newFixture(t)
	content := strings.Repeat("image ", 300_000) // larger than all buffers
	for _, c := range []struct{ replication, call string }{
		{"ON_DEMAND", "CreateImage node.tar ON_DEMAND"}, {"EAGER", "CreateImage node.tar EAGER"}, {"", "CreateImage node.tar EAGER"},
	} {
		body, contentType := imageForm(c.replication, "node.tar", content)
		parse[model.Task](f, f.do("POST", "/v1/images", "admin", body, "Content-Type", contentType), http.StatusCreated)
		if f.ops.last() != c.call || f.ops.image.String() != content || f.ops.imageErr != nil {
			t.Errorf("got call %q with %d bytes, %v; want %q", f.ops.last(), f.ops.image.Len(), f.ops.imageErr, c.call)
		}
		f.ops.image.Reset()
	}
	body, contentType := imageForm("", "tools.iso", "a disc")
	parse[model.Task](f, f.do("POST", "/v1/vms/vm/attach_iso", "admin", body, "Content-Type", contentType), http.StatusCreated)
	if got, want := f.ops.last(), "AttachISO vm tools.iso a disc"; got != want {
		t.Errorf("got call %q, want %q", got, want)
	}
	body, contentType = imageForm("EAGER", "tools.iso", "a disc")
	f.refused(f.do("POST", "/v1/vms/vm/attach_iso", "admin", body, "Content-Type", contentType), http.StatusBadRequest, model.CodeImageUploadError)
}

func TestInvalidUploads(t *testing.T) {
	f := newFixture(t)
	good, contentType := imageForm("EAGER", "a", "content")
	wrong, wrongType := imageForm("SOMETIMES", "a", "content")
	noFile := "--x\r\nContent-Disposition: form-data; name=\"ImageReplication\"\r\n\r\nEAGER\r\n--x--\r\n"
	other := "--x\r\nContent-Disposition: form-data; name=\"surprise\"\r\n\r\nEAGER\r\n--x--\r\n"
	noName := "--x\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\ncontent\r\n--x--\r\n"
	for _, c := range []struct {
		name, body, contentType string
		code                    model.Code
	}{
		{"JSON", `{"name":"a"}`, "application/json", model.CodeImageUploadError},
		{"no boundary", good, "multipart/form-data", model.CodeImageUploadError},
		{"another boundary", good, "multipart/form-data; boundary=other", model.CodeImageUploadError},
		{"nothing", "", contentType, model.CodeImageUploadError},
		{"no file", noFile, "multipart/form-data; boundary=x", model.CodeImageUploadError},
		{"no name", noName, "multipart/form-data; boundary=x", model.CodeImageUploadError},
		{"another part", other, "multipart/form-data; boundary=x", model.CodeImageUploadError},
		{"replication", wrong, wrongType, model.CodeInvalidEntity},
		{"truncated in the file", good[:strings.Index(good, "content")+4], contentType, model.CodeImageUploadError},
		{"truncated at its end", good[:strings.Index(good, "content")+7], contentType, model.CodeImageUploadError},
		{"truncated in the boundary", good[:len(good)-8], contentType, model.CodeImageUploadError},
		{"truncated in a head", good[:60], contentType, model.CodeImageUploadError},
	} {
		t.Run(c.name, func(t *testing.T) {
			f.t, f.ops.imageErr = t, nil
			f.refused(f.do("POST", "/v1/images", "admin", c.body, "Content-Type", c.contentType), http.StatusBadRequest, c.code)
			if strings.HasPrefix(c.name, "truncated") && c.name != "truncated in a head" && !errors.Is(f.ops.imageErr, io.ErrUnexpectedEOF) {
				t.Errorf("the service got %v, want io.ErrUnexpectedEOF", f.ops.imageErr)
			}
			if f.ops.image.Len() != 0 || len(f.ops.all()) != 0 {
				t.Errorf("got %d bytes and calls %v, want none", f.ops.image.Len(), f.ops.all())
			}
		})
	}
}

// If a client disconnects during an upload, the service gets an error, over HTTP/1 and
// HTTP/2.
func TestInterruptedUpload(t *testing.T) {
	for _, protocol := range []string{"http/1.1", "h2"} {
		t.Run(protocol, func(t *testing.T) {
			f := newFixture(t)
			seen := make(chan error, 1)
			f.api.Images = interruptedImages{fakeImages{f.ops}, seen}
			transport := &http.Transport{TLSClientConfig: f.Client().Transport.(*http.Transport).TLSClientConfig.Clone()}
			transport.TLSClientConfig.NextProtos = nil
			if protocol == "h2" {
				transport.ForceAttemptHTTP2 = true
			} else {
				transport.TLSNextProto = map[string]func(string, *tls.Conn) http.RoundTripper{}
			}
			defer transport.CloseIdleConnections()
			form, contentType := imageForm("EAGER", "a", strings.Repeat("x", 1<<20))
			broken := errors.New("read error")
			q, err := http.NewRequest("POST", f.URL+"/v1/images", io.MultiReader(strings.NewReader(form[:1<<19]), failing{broken}))
			if err != nil {
				t.Fatal(err)
			}
			q.Header.Set("Content-Type", contentType)
			q.Header.Set("Authorization", "Bearer admin")
			response, err := transport.RoundTrip(q)
			if err == nil {
				response.Body.Close()
				t.Fatalf("got answer %s, want an error", response.Status)
			}
			if err := <-seen; err == nil || errors.Is(err, io.EOF) {
				t.Errorf("the service got %v, want an error other than io.EOF", err)
			}
		})
	}
}

type failing struct{ error }

func (f failing) Read([]byte) (int, error) { return 0, f.error }

// interruptedImages reports the error of reading an image.
type interruptedImages struct {
	fakeImages
	seen chan error
}

func (c interruptedImages) CreateImage(_ context.Context, _, _ string, body io.Reader) (*model.Task, error) {
	_, err := io.Copy(io.Discard, body)
	c.seen <- err
	return nil, fmt.Errorf("store: %w", err)
}

// The client gets the error of the service while it is still sending.
func TestUploadRefusedEarly(t *testing.T) {
	f := newFixture(t)
	f.ops.stopAfter = 10
	f.ops.fail = model.Errorf(model.CodeUnsupportedImageFileType, "not an image")
	body, contentType := imageForm("EAGER", "a", strings.Repeat("x", 4<<20))
	f.refused(f.do("POST", "/v1/images", "admin", body, "Content-Type", contentType), http.StatusBadRequest, model.CodeUnsupportedImageFileType)
}
