package docker

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"github.com/moby/moby/api/types/common"

	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
)

// Sizes in bytes: of a request's JSON, and of a foreign error in one of ours.
const (
	maxBody  = 1 << 20
	maxCause = 200
)

// request is one of a Docker client, and its answer.
type request struct {
	*Endpoint
	w         http.ResponseWriter
	r         *http.Request
	projectID string
	// minor is the version of the API, and path is without it.
	minor int
	path  string
	// name is that of the object in the path.
	name     string
	query    url.Values
	describe func(string)
	answered bool
}

func (q *request) flag(name string) bool { return spec.IsTrue(q.query.Get(name)) }

func (q *request) filters(known ...string) (spec.Filters, error) {
	return spec.ParseFilters(q.query.Get("filters"), known...)
}

// decode reads the request's JSON.
func (q *request) decode(into any) error {
	err := json.NewDecoder(http.MaxBytesReader(q.w, q.r.Body, maxBody)).Decode(into)
	if err != nil {
		return spec.Invalid("invalid JSON: %s", model.ClipBytes(err.Error(), maxCause))
	}
	return nil
}

// answer sends a status, and JSON unless body is nil.
func (q *request) answer(status int, body any) error {
	if body != nil {
		q.w.Header().Set("Content-Type", "application/json")
	}
	q.answered = true
	if q.w.WriteHeader(status); body == nil {
		return nil
	}
	return json.NewEncoder(q.w).Encode(body)
}

// flush sends what has been written, starting with the status 200 if there is none yet.
func (q *request) flush() error {
	if !q.answered {
		q.answered = true
		q.w.WriteHeader(http.StatusOK)
	}
	return http.NewResponseController(q.w).Flush()
}

// Write sends a part of the answer at once.
func (q *request) Write(p []byte) (int, error) {
	n, err := q.w.Write(p)
	return n, cmp.Or(err, q.flush())
}

// WriteError answers with an error in Docker's form.
func WriteError(w http.ResponseWriter, e *model.Error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(statusOf(e.Code))
	_ = json.NewEncoder(w).Encode(common.ErrorResponse{Message: sentence(e)}) // the client may be gone
}

func sentence(e *model.Error) string { return strings.TrimSuffix(e.Message+"; "+e.Action, "; ") }

// statusOf keeps 404 for Docker's own objects, because clients react to it by pulling or creating them.
func statusOf(code model.Code) int {
	switch status := code.Status(); {
	case code == model.CodeNameTaken, code == model.CodeStateError, code == model.CodeConcurrentTask:
		return http.StatusConflict
	case code == model.CodeQuotaError:
		return http.StatusForbidden
	case code == model.CodeNodeNotReporting:
		return http.StatusServiceUnavailable
	case status == http.StatusNotFound && code != model.CodeNotFound:
		return http.StatusBadRequest
	default:
		return status
	}
}
