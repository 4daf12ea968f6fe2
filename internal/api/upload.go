package api

import (
	"context"
	"errors"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// Values of ImageReplication.
const (
	replicateEager    = "EAGER"
	replicateOnDemand = "ON_DEMAND"
)

// upload is the input of a route that streams its body.
type upload struct {
	request *http.Request
	writer  http.ResponseWriter
}

// Resolve implements huma.Resolver.
func (u *upload) Resolve(c huma.Context) []error {
	u.request, u.writer = humago.Unwrap(c)
	return nil
}

// registerUpload registers an operation that streams a form with a file. parts are the
// parts before the file.
func registerUpload[I any](s *server, o huma.Operation, parts map[string]*huma.Schema, do func(context.Context, *I) (*answer[model.Task], error)) {
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, withRoute(o, func(rt *route) { rt.stream = true }), do)
	properties := map[string]*huma.Schema{"file": {Type: huma.TypeString, Format: "binary"}}
	maps.Copy(properties, parts)
	// If huma knew the body during registration, it would read it into memory.
	s.huma.OpenAPI().Paths[o.Path].Post.RequestBody = &huma.RequestBody{
		Required: true,
		Content: map[string]*huma.MediaType{"multipart/form-data": {Schema: &huma.Schema{
			Type: huma.TypeObject, Required: []string{"file"}, Properties: properties,
		}}},
	}
}

// filePart returns the file of an upload. It reads the parts before the file with the
// functions in readers, by the name of the part.
func filePart(in *upload, readers map[string]func(*multipart.Part) error) (*multipart.Part, error) {
	r := in.request
	r.Body = newProgressBody(in.writer, r, stallTimeout)
	parts, err := r.MultipartReader()
	if err != nil {
		return nil, model.Errorf(model.CodeImageUploadError, "the body must be multipart/form-data with a part named file: %v", err)
	}
	for {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			return nil, model.Errorf(model.CodeImageUploadError, "the upload has no part named file")
		}
		if err != nil {
			return nil, interrupted(err)
		}
		var read func(*multipart.Part) error
		for name, reader := range readers {
			if strings.EqualFold(name, part.FormName()) {
				read = reader
			}
		}
		switch {
		case strings.EqualFold(part.FormName(), "file"):
			if part.FileName() == "" {
				return nil, model.Errorf(model.CodeImageUploadError, "the part named file has no file name; the uploaded object would have no name")
			}
			return part, nil
		case read == nil:
			return nil, model.Errorf(model.CodeImageUploadError, "the upload has a part named %q; its parts are, in this order: %s",
				model.Clip(part.FormName()), strings.Join(append(slices.Sorted(maps.Keys(readers)), "file"), ", "))
		}
		if err := read(part); err != nil {
			return nil, err
		}
	}
}

// receive passes a file to an operation.
func receive(part *multipart.Part, do func(name string, body io.Reader) (*model.Task, error)) (*model.Task, error) {
	body := &uploadBody{part: part}
	task, err := do(part.FileName(), body)
	if body.err != nil {
		// Report the read error, which is the root cause of any error from the operation.
		return nil, interrupted(body.err)
	}
	return task, err
}

// readReplication reads the part ImageReplication.
func readReplication(part *multipart.Part) (string, error) {
	b, err := io.ReadAll(io.LimitReader(part, 64))
	if err != nil {
		return "", interrupted(err)
	}
	value, err := input.Keyword(string(b), replicateEager, replicateOnDemand)
	if err != nil {
		return "", model.Errorf(model.CodeInvalidEntity, "ImageReplication must be one of %s, %s (was %q)",
			replicateEager, replicateOnDemand, model.Clip(strings.TrimSpace(string(b))))
	}
	return value, nil
}

func interrupted(err error) *model.Error {
	return model.Errorf(model.CodeImageUploadError, "the upload was interrupted: %v", err).WithAction("upload the image again")
}

// uploadBody is the file that an operation reads. It keeps the read error.
type uploadBody struct {
	part io.Reader
	err  error // nil or an error other than io.EOF
}

func (b *uploadBody) Read(p []byte) (int, error) {
	n, err := b.part.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		b.err = err
	}
	return n, err
}

// progressBody is a request body without an overall deadline. Each read has its own.
type progressBody struct {
	io.ReadCloser
	conn  *http.ResponseController
	stall time.Duration
}

func newProgressBody(w http.ResponseWriter, r *http.Request, stall time.Duration) *progressBody {
	return &progressBody{r.Body, http.NewResponseController(w), stall}
}

func (b *progressBody) Read(p []byte) (int, error) {
	// Some tests use connections without deadlines, so errors are ignored.
	_ = b.conn.SetReadDeadline(time.Now().Add(b.stall))
	n, err := b.ReadCloser.Read(p)
	_ = b.conn.SetReadDeadline(time.Time{}) // the operation may need time to process the data
	return n, err
}
