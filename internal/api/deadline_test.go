package api

import (
	"cmp"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// deadlineRecorder keeps the last deadline for reading that a handler has set.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	deadline time.Time
}

func (r *deadlineRecorder) SetReadDeadline(deadline time.Time) error {
	r.deadline = deadline
	return nil
}

// Over HTTP/1.1, a read deadline that is set after the body has been read cancels the request when it passes.
func TestOperationsRunWithoutReadDeadline(t *testing.T) {
	handler := newFixture(t).api.handler()
	for _, row := range table {
		forUsers := row.allowed != addOnsOnly && !strings.Contains(row.pattern, " /node")
		if !forUsers || !json.Valid([]byte(row.body)) {
			continue
		}
		method, path, _ := strings.Cut(row.pattern, " ")
		r := httptest.NewRequestWithContext(t.Context(), method, cmp.Or(row.path, path), strings.NewReader(row.body))
		r.Header.Set("Authorization", "Bearer admin")
		w := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
		handler.ServeHTTP(w, r)
		if !w.deadline.IsZero() {
			t.Errorf("%s: got status %d with a read deadline in %v, want no deadline", row.pattern, w.Code, time.Until(w.deadline))
		}
	}
}
