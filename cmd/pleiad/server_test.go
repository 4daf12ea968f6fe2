//go:build linux

package main

import (
	"crypto/tls"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/server/localserver"
)

func TestServerShowsTheManual(t *testing.T) {
	newUnit(t).start()
	local, err := localserver.Find(os.Getenv)
	succeed(t, err)
	browser := http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer browser.CloseIdleConnections()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, local.URL+"/manual/types/VALKEY", nil)
	succeed(t, err)
	response, err := browser.Do(request)
	succeed(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	succeed(t, err)
	for _, want := range []string{">Valkey (Redis)</h1>", `rel="stylesheet"`} {
		if !strings.Contains(string(body), want) {
			t.Errorf("got %s %.200s, want a page with %s", response.Status, body, want)
		}
	}
}
