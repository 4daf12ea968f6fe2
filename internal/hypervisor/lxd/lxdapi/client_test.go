package lxdapi_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// request is what the test server received.
type request struct{ Line, ContentType, IfMatch, Body string }

// newClient returns a client for a server that gives the answers in the map, and the list
// of requests that the server received. Answers are found by method and path.
func newClient(t *testing.T, answers map[string]string) (*lxdapi.Client, *[]request) {
	t.Helper()
	received := &[]request{}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Errorf("read a request: %v", err)
		}
		line := r.Method + " " + r.URL.RequestURI()
		*received = append(*received, request{line, r.Header.Get("Content-Type"), r.Header.Get("If-Match"), string(body)})
		a, ok := answers[line]
		if !ok {
			w.WriteHeader(http.StatusNotFound)
			a = `{"type":"error","error":"Not Found","error_code":404}`
		} else if strings.Contains(a, `"type":"error"`) {
			w.WriteHeader(http.StatusBadRequest)
		}
		w.Header().Set("ETag", "e1")
		_, _ = io.WriteString(w, a) // the client reports the error
	}))
	t.Cleanup(server.Close)
	client := lxdapi.HTTPS(server.Listener.Addr().String(), &tls.Config{InsecureSkipVerify: true})
	t.Cleanup(client.Close)
	return client, received
}

const (
	started   = `{"type":"async","metadata":{"id":"op1","class":"task","status_code":103}}`
	succeeded = `{"type":"sync","metadata":{"id":"op1","status_code":200,"metadata":{"fingerprint":"f"}}}`
	failed    = `{"type":"sync","metadata":{"id":"op1","status_code":400,"err":"no space left"}}`
	waitOp1   = "GET /1.0/operations/op1/wait?timeout=-1"
)

func TestRequests(t *testing.T) {
	jsonType := "application/json"
	for _, test := range []struct {
		name    string
		answers map[string]string
		call    func(ctx context.Context, c *lxdapi.Client) (any, error)
		want    any
		wantErr string
		sent    []request
	}{
		{
			name:    "get an object with a name that needs escaping",
			answers: map[string]string{"GET /1.0/networks/a%2Fb": `{"type":"sync","metadata":{"name":"a/b","managed":true}}`},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				var n lxdapi.Network
				err := c.Get(ctx, lxdapi.Path("networks", "a/b"), &n)
				return n, err
			},
			want: lxdapi.Network{Name: "a/b", Managed: true},
			sent: []request{{Line: "GET /1.0/networks/a%2Fb"}},
		},
		{
			name:    "list objects",
			answers: map[string]string{"GET /1.0/images?recursion=1": `{"type":"sync","metadata":[{"fingerprint":"f"}]}`},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				return lxdapi.List[lxdapi.Image](ctx, c, lxdapi.Path("images"))
			},
			want: []lxdapi.Image{{Fingerprint: "f"}},
			sent: []request{{Line: "GET /1.0/images?recursion=1"}},
		},
		{
			name: "a missing object",
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				err := c.Get(ctx, lxdapi.Path("instances", "a"), &lxdapi.Instance{})
				return lxdapi.HasStatus(err, http.StatusNotFound), err
			},
			want: true, wantErr: "Not Found",
			sent: []request{{Line: "GET /1.0/instances/a"}},
		},
		{
			name:    "an answer that is not JSON",
			answers: map[string]string{"GET /1.0": "<html>"},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				return nil, c.Get(ctx, lxdapi.Path(), &lxdapi.Server{})
			},
			wantErr: "unexpected answer with status 200 OK",
			sent:    []request{{Line: "GET /1.0"}},
		},
		{
			name:    "a request without an operation",
			answers: map[string]string{"DELETE /1.0/networks/n": `{"type":"sync","metadata":{}}`},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				return c.Do(ctx, http.MethodDelete, lxdapi.Path("networks", "n"), nil)
			},
			want: map[string]any(nil),
			sent: []request{{Line: "DELETE /1.0/networks/n"}},
		},
		{
			name:    "wait for the operation",
			answers: map[string]string{"PUT /1.0/instances/a/state": started, waitOp1: succeeded},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				return c.Do(ctx, http.MethodPut, lxdapi.Path("instances", "a", "state"), lxdapi.StateChange{Action: "stop", Timeout: -1})
			},
			want: map[string]any{"fingerprint": "f"},
			sent: []request{{"PUT /1.0/instances/a/state", jsonType, "", `{"action":"stop","force":false,"timeout":-1}`}, {Line: waitOp1}},
		},
		{
			name:    "an operation that fails",
			answers: map[string]string{"POST /1.0/instances": started, waitOp1: failed},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				_, err := c.Do(ctx, http.MethodPost, lxdapi.Path("instances"), map[string]string{"name": "a"})
				return lxdapi.HasStatus(err, http.StatusBadRequest), err // the request itself was accepted
			},
			want: false, wantErr: "no space left",
			sent: []request{{"POST /1.0/instances", jsonType, "", `{"name":"a"}`}, {Line: waitOp1}},
		},
		{
			name:    "start without waiting",
			answers: map[string]string{"POST /1.0/certificates": started},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				op, err := c.Start(ctx, http.MethodPost, lxdapi.Path("certificates"), map[string]bool{"token": true})
				return op.ID, err
			},
			want: "op1",
			sent: []request{{"POST /1.0/certificates", jsonType, "", `{"token":true}`}},
		},
		{
			name: "update with the version that was read",
			answers: map[string]string{
				"GET /1.0/profiles/p": `{"type":"sync","metadata":{"description":"d","config":{"a":"1"},"devices":{}}}`,
				"PUT /1.0/profiles/p": `{"type":"sync","metadata":{}}`,
			},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				return nil, lxdapi.Update(ctx, c, lxdapi.Path("profiles", "p"), func(p *lxdapi.Profile) bool {
					p.Config["a"] = "2"
					return true
				})
			},
			sent: []request{{Line: "GET /1.0/profiles/p"}, {"PUT /1.0/profiles/p", jsonType, "e1", `{"description":"d","config":{"a":"2"},"devices":{}}`}},
		},
		{
			name:    "update nothing",
			answers: map[string]string{"GET /1.0/profiles/p": `{"type":"sync","metadata":{}}`},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				return nil, lxdapi.Update(ctx, c, lxdapi.Path("profiles", "p"), func(*lxdapi.Profile) bool { return false })
			},
			sent: []request{{Line: "GET /1.0/profiles/p"}},
		},
		{
			name:    "upload a stream",
			answers: map[string]string{"POST /1.0/images": started, waitOp1: succeeded},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				return c.Upload(ctx, lxdapi.Path("images"), http.Header{"Content-Type": {"text/x"}}, io.LimitReader(strings.NewReader("data"), 3))
			},
			want: map[string]any{"fingerprint": "f"},
			sent: []request{{"POST /1.0/images", "text/x", "", "dat"}, {Line: waitOp1}},
		},
		{
			name:    "open a file",
			answers: map[string]string{"GET /1.0/instances/a/console": "login:"},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				return readFile(ctx, c, lxdapi.Path("instances", "a", "console"))
			},
			want: "login:",
			sent: []request{{Line: "GET /1.0/instances/a/console"}},
		},
		{
			name:    "open a file that the daemon refuses",
			answers: map[string]string{"GET /1.0/instances/a/console": `{"type":"error","error":"no console"}`},
			call: func(ctx context.Context, c *lxdapi.Client) (any, error) {
				return readFile(ctx, c, lxdapi.Path("instances", "a", "console"))
			},
			want: "", wantErr: "no console",
			sent: []request{{Line: "GET /1.0/instances/a/console"}},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			c, received := newClient(t, test.answers)
			got, err := test.call(t.Context(), c)
			if test.wantErr == "" && err != nil || test.wantErr != "" && (err == nil || !strings.Contains(err.Error(), test.wantErr)) {
				t.Errorf("got error %v, want %q", err, test.wantErr)
			}
			if !reflect.DeepEqual(got, test.want) {
				t.Errorf("got %#v, want %#v", got, test.want)
			}
			if !reflect.DeepEqual(*received, test.sent) {
				t.Errorf("got requests %q, want %q", *received, test.sent)
			}
		})
	}
}

func readFile(ctx context.Context, c *lxdapi.Client, path string) (string, error) {
	file, err := c.Open(ctx, path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	data, err := io.ReadAll(file)
	return string(data), err
}

// TestWaitEndsWithContext waits for an operation that never ends, over a unix socket.
func TestWaitEndsWithContext(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		cancel()
		<-r.Context().Done()
	}))
	server.Listener.Close()
	server.Listener = listener
	server.Start()
	t.Cleanup(server.Close)
	client := lxdapi.Unix(path)
	defer client.Close()
	if _, err := client.Wait(ctx, "op1"); !errors.Is(err, context.Canceled) {
		t.Errorf("got error %v, want %v", err, context.Canceled)
	}
}

func TestTrustToken(t *testing.T) {
	var op lxdapi.Operation
	err := json.Unmarshal([]byte(`{"metadata":{"request":{"name":"pleiad"},"fingerprint":"f","addresses":["a:1"],"secret":"s","expiresAt":"2026-01-02T03:04:05Z"}}`), &op)
	if err != nil {
		t.Fatal(err)
	}
	token, err := lxdapi.TrustTokenOf(op)
	want := lxdapi.TrustToken{ClientName: "pleiad", Fingerprint: "f", Addresses: []string{"a:1"}, Secret: "s", ExpiresAt: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	if err != nil || !reflect.DeepEqual(token, want) {
		t.Errorf("got %+v, %v, want %+v", token, err, want)
	}
	if parsed, ok := lxdapi.ParseTrustToken(token.String()); !ok || !reflect.DeepEqual(parsed, want) {
		t.Errorf("got %+v, %v, want %+v", parsed, ok, want)
	}
}

func FuzzParseTrustToken(f *testing.F) {
	f.Add("eyJjbGllbnRfbmFtZSI6InBsZWlhZCIsInNlY3JldCI6InMifQ==")
	f.Add("password")
	f.Add("")
	f.Add("bnVsbA==")
	f.Fuzz(func(t *testing.T, text string) {
		if token, ok := lxdapi.ParseTrustToken(text); ok && token.Secret == "" {
			t.Errorf("%q was accepted as the token %+v, which has no secret", text, token)
		}
	})
}
