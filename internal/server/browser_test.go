package server

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
)

// browser is a client that keeps cookies.
type browser struct {
	*http.Client
	t   *testing.T
	ctx context.Context
	url string
}

func (r *running) browser(t *testing.T) *browser {
	jar, err := cookiejar.New(nil)
	check(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	return &browser{&http.Client{Jar: jar, Transport: transport}, t, ctx, r.url}
}

// send sends a request like "POST /path BODY", with pairs of header names and values.
func (b *browser) send(request string, header ...string) *http.Response {
	b.t.Helper()
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	q, err := http.NewRequestWithContext(b.ctx, method, b.url+path, strings.NewReader(body))
	check(b.t, err)
	for i := 0; i < len(header); i += 2 {
		q.Header.Set(header[i], header[i+1])
	}
	r, err := b.Do(q)
	check(b.t, err)
	b.t.Cleanup(func() { r.Body.Close() })
	return r
}

// gets checks that "STATUS BODY" of the answer matches a pattern, and returns the body.
func (b *browser) gets(request, pattern string, header ...string) []byte {
	b.t.Helper()
	r := b.send(request, header...)
	body, err := io.ReadAll(r.Body)
	check(b.t, err)
	if got := strconv.Itoa(r.StatusCode) + " " + string(body); !regexp.MustCompile(pattern).MatchString(got) {
		b.t.Fatalf("%s: got %s, want %s", request, got, pattern)
	}
	return body
}

func signInAs(name string) string {
	body, _ := json.Marshal(map[string]string{"username": name, "password": idptest.Password})
	return "POST /v1/session " + string(body)
}

// events is an open event stream.
type events struct {
	t      *testing.T
	lines  *bufio.Reader
	lastID string
}

func (b *browser) follow(query string) *events {
	return &events{t: b.t, lines: bufio.NewReader(b.send("GET /v1/events?" + query).Body)}
}

// await reads until each pattern has matched a line, and returns what it has read.
func (e *events) await(patterns ...string) (text string) {
	e.t.Helper()
	for _, pattern := range patterns {
		for wanted := regexp.MustCompile(pattern); !wanted.MatchString(text); {
			line, err := e.lines.ReadString('\n')
			if text += line; err != nil {
				e.t.Fatalf("got %v after\n%s\nwant %s", err, text, pattern)
			}
			if id, ok := strings.CutPrefix(line, "id: "); ok {
				e.lastID = strings.TrimSpace(id)
			}
		}
	}
	return text
}
