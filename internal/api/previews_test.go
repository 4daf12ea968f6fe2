package api

import (
	"net/http"
	"strings"
	"testing"
)

func TestDestructiveRoutesExist(t *testing.T) {
	for _, pattern := range destructive {
		if rules[pattern].audience != user || strings.HasPrefix(pattern, http.MethodGet) {
			t.Errorf("got %s among the destructive routes, want only changes that users can request", pattern)
		}
	}
}

func TestPreviewNeedsARoute(t *testing.T) {
	s := newSociety()
	for _, path := range []string{"", "disks/a", "/v1/discs/a", "/v1/disks/a/../b", "//host/v1/disks/a", "/v1/disks/%zz", "/cluster/v1/volumes/a"} {
		status, text := s.send("admin", "POST /v1/previews", `{"method":"DELETE","path":"`+path+`"}`)
		if status != http.StatusBadRequest || !strings.Contains(text, "no route") {
			t.Errorf("%q: got %d %s, want that there is no such route", path, status, text)
		}
	}
}
