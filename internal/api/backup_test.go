package api

import (
	"errors"
	"io"
	"net/http"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// If a backup fails before the first byte, the client gets an error. If it fails later,
// the connection is aborted, so that the client notices.
func TestFailedBackup(t *testing.T) {
	f := newFixture(t)
	f.api.Backups.(*fakeBackups).err = errors.New("etcd is unavailable")
	get := func() (*http.Response, error) {
		t.Helper()
		q, err := http.NewRequestWithContext(t.Context(), "GET", f.URL+"/v1/system/backup", nil)
		if err != nil {
			t.Fatal(err)
		}
		q.Header.Set("Authorization", "Bearer admin")
		return f.client.Do(q)
	}
	resp, err := get()
	if err == nil {
		_, err = io.Copy(io.Discard, resp.Body)
		resp.Body.Close()
	}
	if err == nil {
		t.Error("the download of a truncated backup succeeded")
	}
	f.api.Backups.(*fakeBackups).text = ""
	f.refused(f.do("GET", "/v1/system/backup", "admin", nil), http.StatusInternalServerError, model.CodeInternalError)
}
