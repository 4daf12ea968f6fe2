package blob

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// pickyServer answers in place of the network. Like Tencent's storage, it refuses all but one host name.
type pickyServer struct {
	accepts string
	asked   []string
}

func (s *pickyServer) RoundTrip(r *http.Request) (*http.Response, error) {
	s.asked = append(s.asked, r.URL.Host)

	w := httptest.NewRecorder()
	if r.URL.Host == s.accepts {
		_, _ = io.WriteString(w, "<ListBucketResult></ListBucketResult>")
	} else {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, "<Error><Code>PathStyleDomainForbidden</Code><Message>not at "+r.URL.Host+"</Message></Error>")
	}

	return w.Result(), nil
}

func openAt(t *testing.T, host string, server *pickyServer) *Bucket {
	t.Helper()
	b, err := newBucket(model.BackupStorageSpec{URL: host + "/backups/pleiad", Region: "eu-west-1", AccessKey: "a", SecretKey: "b"}, server)
	if err != nil {
		t.Fatal(err)
	}

	return b
}

func TestBucketIsNamedAsTheServerWants(t *testing.T) {
	for _, c := range []struct {
		host, accepts string
		refusals      int
	}{
		{"s3.example.com", "s3.example.com", 0},
		{"s3.example.com:9000", "backups.s3.example.com:9000", 1},
		{"192.0.2.1:9000", "192.0.2.1:9000", 0},
		{"s3.eu-west-1.amazonaws.com", "backups.s3.eu-west-1.amazonaws.com", 0},
		{"s3.dualstack.eu-west-1.amazonaws.com", "backups.s3.dualstack.eu-west-1.amazonaws.com", 0},
	} {
		server := &pickyServer{accepts: c.accepts}
		b := openAt(t, c.host, server)
		for _, each := range []*Bucket{b, b.ForFilesOf(1)} {
			if _, err := each.List(t.Context(), "clusters"); err != nil {
				t.Errorf("%s: got error %v, want a list from %s", c.host, err, c.accepts)
			}
		}

		if refused := slices.DeleteFunc(server.asked, func(host string) bool { return host == c.accepts }); len(refused) != c.refusals {
			t.Errorf("%s: got the refused requests %v, want %d", c.host, refused, c.refusals)
		}
	}
}

func TestRefusalOfBothNamesIsNotRemembered(t *testing.T) {
	server := &pickyServer{}
	b := openAt(t, "s3.example.com", server)
	if _, err := b.List(t.Context(), "clusters"); err == nil || !strings.Contains(err.Error(), "not at s3.example.com") {
		t.Errorf("got error %v, want the one for the host in the URL", err)
	}

	server.accepts = "backups.s3.example.com"
	if _, err := b.List(t.Context(), "clusters"); err != nil {
		t.Errorf("got error %v, want a list once the server accepts a name", err)
	}
}
