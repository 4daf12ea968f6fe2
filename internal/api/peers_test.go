package api

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
)

// fakePeers has the image "whole", and the image "broken", which fails halfway.
type fakePeers struct{}

func (fakePeers) ExportImage(id string, w io.Writer) error {
	switch id {
	case "whole":
		_, err := w.Write([]byte("file"))
		return err
	case "broken":
		_, err := w.Write(bytes.Repeat([]byte("file"), 1<<20))
		return errors.Join(err, errors.New("disk failure"))
	}
	return model.Errorf(model.CodeImageNotFound, "not found")
}

// replicaFixture is a server that accepts the certificates of replicas. current is its
// Config.Current.
func replicaFixture(t *testing.T, current func(context.Context) error) *fixture {
	f := &fixture{t: t, ops: &calls{}, node: &fakeNodes{}, log: &bytes.Buffer{}, ca: newAuthority(t)}
	config := newConfig(t.Context(), f.ops, f.node, &lockedWriter{w: f.log})
	config.ReplicaCertificate = func(c *x509.Certificate) bool { return strings.HasPrefix(c.Subject.CommonName, "replica") }
	config.Peers, config.Current = fakePeers{}, current
	f.api = newServer(config)
	f.Server = httptest.NewUnstartedServer(f.api.handler())
	f.Server.TLS = &tls.Config{ClientAuth: tls.VerifyClientCertIfGiven, ClientCAs: f.ca.pool}
	f.StartTLS()
	f.client = f.Client()
	t.Cleanup(f.Server.Close)
	return f
}

// Only replicas can download the files of images. They notice truncated files.
func TestImageDownload(t *testing.T) {
	f := replicaFixture(t, nil)
	get := func(commonName, id string) (int, string, error) {
		t.Helper()
		response, err := f.as(f.ca.issue(commonName)).client.Get(f.URL + PathReplicaImage + id)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		b, err := io.ReadAll(response.Body)
		return response.StatusCode, string(b), err
	}
	if status, _, _ := get("node-1", "whole"); status != http.StatusForbidden {
		t.Errorf("node: got status %d, want 403", status)
	}
	if status, text, err := get("replica-1", "whole"); status != http.StatusOK || text != "file" || err != nil {
		t.Errorf("got %d %q, %v; want the file", status, text, err)
	}
	if status, text, err := get("replica-1", "none"); status != http.StatusNotFound || !strings.Contains(text, "ImageNotFound") || err != nil {
		t.Errorf("unknown image: got %d %q, %v; want ImageNotFound", status, text, err)
	}
	if status, _, err := get("replica-1", "broken"); status == http.StatusOK && err == nil {
		t.Error("the download of a truncated file succeeded")
	}
}

// A server whose reads may be stale refuses the requests of users before it calls a
// service. Routes that do not need the store still work.
func TestStaleServer(t *testing.T) {
	stale := model.Errorf(model.CodeStoreUnavailable, "no connection to etcd")
	f := replicaFixture(t, func(context.Context) error { return stale })
	f.refused(f.do("GET", "/v1/tenants", "admin", nil), http.StatusServiceUnavailable, model.CodeStoreUnavailable)
	f.refused(f.do("POST", "/v1/tenants", "admin", `{"name":"a"}`), http.StatusServiceUnavailable, model.CodeStoreUnavailable)
	f.refused(f.do("GET", "/v1/tasks/task/events", "admin", nil), http.StatusServiceUnavailable, model.CodeStoreUnavailable)
	f.refused(f.do("GET", "/v1/tenants", "bad", nil), http.StatusServiceUnavailable, model.CodeStoreUnavailable) // it may be new
	if calls := f.ops.all(); len(calls) > 0 {
		t.Errorf("got calls %v, want none", calls)
	}
	checkStatus(f, f.do("GET", "/metrics", "admin", nil), http.StatusOK)
	checkStatus(f, f.do("GET", "/v1/available", "", nil), http.StatusOK)
}

// Each answer to a node lists the controllers.
func TestNodesLearnControllers(t *testing.T) {
	f := replicaFixture(t, nil)
	f = f.as(f.ca.issue("node-1"))
	for path, body := range map[string]string{wire.PathReport: `{"nodeId":"1"}`, wire.PathHeartbeat: `{"nodeId":"1"}`} {
		a := parse[wire.Answer](f, f.do("POST", path, "", body), http.StatusOK)
		if len(a.Controllers) != 1 || a.Controllers[0] != "https://first-for-1" {
			t.Errorf("%s: got %+v, want one controller", path, a)
		}
	}
}
