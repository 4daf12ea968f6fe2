package server

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// fetchAsAdmin returns the status and the body of a GET request with the administrator's token.
func (r *running) fetchAsAdmin(t *testing.T, path string) (int, string) {
	t.Helper()
	token, err := os.ReadFile(filepath.Join(r.dir, "admin.token"))
	if !errors.Is(err, os.ErrNotExist) {
		check(t, err)
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, r.url+path, nil)
	check(t, err)
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	answer, err := (&http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}).RoundTrip(request)
	check(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	check(t, err)
	return answer.StatusCode, string(text)
}

func (r *running) awaitHealth(t *testing.T, want string) {
	t.Helper()
	eventually(t, "/healthz to say "+want, func() bool {
		_, text := r.fetchAsAdmin(t, "/healthz")
		return strings.Contains(text, want)
	})
}

// Another program has filled the etcd, so the server must not compact it. It tells the truth, gives
// backups, starts again, and continues once an operator has freed space.
func TestFullExternalStore(t *testing.T) {
	t.Parallel()
	endpoint, fill := storetest.SmallEtcd(t)
	o := Options{EtcdEndpoints: []string{endpoint}, DataDir: t.TempDir()}
	r := start(t, o)
	ada := types.LoginSpec{Username: "ada", Password: "a password that is long enough"}
	_, err := r.client(t).Users.Create(t.Context(), types.UserCreateSpec{Name: ada.Username, Password: ada.Password})
	check(t, err)
	fill("/another/program")

	wantFull := func() {
		t.Helper()
		c := r.client(t)
		r.awaitHealth(t, "StorageFull")
		if _, err := c.Auth.Login(t.Context(), ada); !errors.Is(err, types.ErrorOf(types.CodeStorageFull)) {
			t.Errorf("login: got error %v, want StorageFull", err)
		}
		status, err := c.System.Status(t.Context())
		check(t, err)
		if part := status.Components[len(status.Components)-1]; status.Status != "ERROR" || !strings.Contains(part.Message, "pleiad store reclaim") {
			t.Errorf("got status %s with %+v, want ERROR and the remedy", status.Status, part)
		}
		eventually(t, "the alarm in the metrics", func() bool {
			_, text := r.fetchAsAdmin(t, "/metrics")
			return strings.Contains(text, `pleiad_store_alarm{alarm="NOSPACE"} 1`) && strings.Contains(text, "\npleiad_store_up 0")
		})
		code, text := r.fetchAsAdmin(t, "/v1/system/backup")
		if summary, err := backup.Read(strings.NewReader(text), nil); err != nil || summary.Objects["users"] != 1 {
			t.Errorf("backup: got status %d, objects %v, error %v; want one user", code, summary.Objects, err)
		}
	}
	wantFull()
	check(t, r.stop())
	r = start(t, o)
	wantFull()

	// Without any token, the server still starts, and a backup is still possible.
	check(t, errors.Join(r.stop(), os.Remove(filepath.Join(o.DataDir, "admin.token"))))
	r = start(t, o)
	offline, err := OpenOffline(t.Context(), o)
	check(t, err)
	defer offline.Close()
	var file bytes.Buffer
	_, err = offline.Backup(t.Context(), &file)
	check(t, err)
	if summary, err := backup.Check(&file, offline.keys); err != nil || summary.Objects["users"] != 1 || summary.Installation == "" {
		t.Errorf("offline backup: got %+v, error %v; want one user of an installation", summary, err)
	}
	_, err = offline.Reclaim(t.Context())
	check(t, err)
	r.awaitHealth(t, `"ok"`)
	eventually(t, "a new admin.token", func() bool {
		code, _ := r.fetchAsAdmin(t, "/v1/status")
		return code == http.StatusOK
	})
	_, err = r.client(t).Auth.Login(t.Context(), ada)
	check(t, err)
}

func TestStoreStatus(t *testing.T) {
	sized := func(version string, size int64) store.Report {
		return store.Report{Embedded: true, Members: []store.Member{{Version: version, Size: size << 20, Quota: 100 << 20}}}
	}
	for _, c := range []struct {
		report          store.Report
		refusal         error
		status, message string
	}{
		{sized("3.6.0", 5), nil, "READY", "5 MB of 100 MB used (5%)"},
		{sized("3.4.23", 5), nil, "READY", "upgrade etcd"},
		{sized("3.6.0", 75), nil, "PARTIAL_ERROR", "store-quota"},
		{sized("3.6.0", 5), model.Errorf(model.CodeStorageFull, "the disk is full"), "ERROR", "the disk is full"},
		{store.Report{}, errors.New("timeout"), "ERROR", "does not answer"},
	} {
		if got := storeStatus(c.report, c.refusal); got.Status != c.status || !strings.Contains(got.Message, c.message) {
			t.Errorf("got %s %q, want %s with %q", got.Status, got.Message, c.status, c.message)
		}
	}
}
