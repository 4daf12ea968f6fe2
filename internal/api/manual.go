package api

import (
	"net/http"
	"strings"

	"github.com/pleiad/pleiad/internal/api/page"
	"github.com/pleiad/pleiad/internal/model"
)

// Manual serves the paths below /manual. Like the web page's files, they need no sign-in.
type Manual interface {
	// Serve has sent nothing if it returns an error.
	Serve(http.ResponseWriter, *http.Request) error
}

func (s *server) isForManual(r *http.Request) bool {
	return s.Manual != nil && strings.HasPrefix(r.URL.Path+"/", "/manual/")
}

func (s *server) serveManual(w http.ResponseWriter, r *http.Request) {
	n := noteOf(r.Context())
	n.route = route{pattern: "manual", quiet: true}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		writeJSON(w, http.StatusMethodNotAllowed, model.Errorf(model.CodeInvalidOperation, "the manual can only be read, with GET or HEAD"))
		return
	}
	if err := s.limits.admitReader(n); err != nil {
		s.refuse(w, r, err)
		return
	}
	page.Protect(w.Header())
	if err := s.Manual.Serve(w, r); err != nil {
		s.refuse(w, r, err)
	}
}
