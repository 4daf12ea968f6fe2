package failover

import (
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

const (
	connectTimeout = 10 * time.Second
	// An idle connection is pinged, because a replica that is cut off from the network does not
	// close its connections.
	pingInterval, pingTimeout = 10 * time.Second, 5 * time.Second
)

// Transport returns a transport that soon notices a lost replica. It uses no proxy.
func Transport(config *tls.Config) *http.Transport {
	return &http.Transport{
		DialContext:         (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSClientConfig:     config,
		TLSHandshakeTimeout: connectTimeout,
		IdleConnTimeout:     90 * time.Second,
		ForceAttemptHTTP2:   true, // one connection serves a long poll and other requests at the same time
		HTTP2:               &http.HTTP2Config{SendPingTimeout: pingInterval, PingTimeout: pingTimeout},
	}
}

// Client returns a client that follows no redirect, so that no other server sees a token.
func Client(transport *http.Transport) *http.Client {
	return &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
