package s3test

import (
	"cmp"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
)

// strict stands before the server, and adds the rule of Cloudflare R2: all parts of an upload have the same
// size, except for the last, which may be smaller.
type strict struct {
	proxy *httputil.ReverseProxy
	// refusesParts makes it refuse all uploads in parts.
	refusesParts atomic.Bool
	broken       atomic.Bool

	mu sync.Mutex
	// sizes has those of the parts by upload id and part number.
	sizes map[string]map[int]int64
}

func newStrict(address string) *strict {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	proxy.ErrorLog = log.New(io.Discard, "", 0) // tests break connections on purpose
	return &strict{proxy: proxy, sizes: map[string]map[int]int64{}}
}

func (s *strict) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	upload := r.URL.Query().Get("uploadId")
	switch {
	case s.broken.Load():
		w.WriteHeader(http.StatusForbidden)
		return
	case upload == "":
	case r.Method == http.MethodPut:
		s.notePart(upload, r)
	case r.Method == http.MethodPost && !s.accepts(upload):
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, "<Error><Code>InvalidPart</Code><Message>the parts have different sizes</Message></Error>")
		return
	}
	s.proxy.ServeHTTP(w, r)
}

func (s *strict) notePart(upload string, r *http.Request) {
	number, _ := strconv.Atoi(r.URL.Query().Get("partNumber")) // the server refuses a bad one
	decoded, _ := strconv.ParseInt(r.Header.Get("X-Amz-Decoded-Content-Length"), 10, 64)

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sizes[upload] == nil {
		s.sizes[upload] = map[int]int64{}
	}
	s.sizes[upload][number] = cmp.Or(decoded, r.ContentLength)
}

func (s *strict) accepts(upload string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	sizes := s.sizes[upload]
	for number, size := range sizes {
		if isLast := number == len(sizes); size > sizes[1] || size < sizes[1] && !isLast {
			return false
		}
	}
	return !s.refusesParts.Load()
}
