package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

// MonitoringCredential creates a short-lived token for the store of a project's metrics and logs.
func (p Projects) MonitoringCredential(ctx context.Context, id string) (*types.ClusterCredential, error) {
	return post[types.ClusterCredential](ctx, p.c, at("projects", id, "monitoring", "credentials"), nil)
}

// monitoringTimeout limits a request to a monitoring store.
const monitoringTimeout = time.Minute

// Monitoring reads from the store of a project's metrics and logs, which runs in one of its clusters.
// It renews its token by itself, and is safe for concurrent use.
type Monitoring struct {
	URL       *url.URL
	transport *http.Transport
	renew     func(context.Context) (*types.ClusterCredential, error)

	mu         sync.Mutex
	credential *types.ClusterCredential
}

// NewMonitoring returns a client for the store that the credentials from issue are for.
func NewMonitoring(ctx context.Context, issue func(context.Context) (*types.ClusterCredential, error)) (*Monitoring, error) {
	credential, err := issue(ctx)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(credential.CA))
	endpoint, err := url.Parse(credential.Endpoint)
	return &Monitoring{URL: endpoint, renew: issue, credential: credential, transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots}, TLSHandshakeTimeout: monitoringTimeout, ResponseHeaderTimeout: monitoringTimeout,
	}}, err
}

// Close closes the idle connections.
func (m *Monitoring) Close() { m.transport.CloseIdleConnections() }

// RoundTrip sends a request with the user's token.
func (m *Monitoring) RoundTrip(r *http.Request) (*http.Response, error) {
	token, err := m.token(r.Context())
	if err != nil {
		return nil, err
	}
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+token)
	return m.transport.RoundTrip(r)
}

func (m *Monitoring) token(ctx context.Context) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Until(time.UnixMilli(m.credential.ExpiresTime)) < time.Minute {
		next, err := m.renew(ctx)
		if err != nil {
			return "", err
		}
		m.credential = next
	}
	return m.credential.Token, nil
}

// Sample is the current value of a time series.
type Sample struct {
	Metric map[string]string `json:"metric"`
	// Value has the time in seconds, and the value as text.
	Value [2]any `json:"value"`
}

// Query evaluates an expression in PromQL or MetricsQL.
func (m *Monitoring) Query(ctx context.Context, expression string) ([]Sample, error) {
	var answer struct{ Data struct{ Result []Sample } }
	err := m.get(ctx, "/api/v1/query", url.Values{"query": {expression}}, func(d *json.Decoder) error { return d.Decode(&answer) })
	return answer.Data.Result, err
}

// Alert is an alert that is pending or firing.
type Alert struct {
	Name        string            `json:"name"`
	State       string            `json:"state"`
	ActiveAt    time.Time         `json:"activeAt"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
}

// Alerts returns the active alerts.
func (m *Monitoring) Alerts(ctx context.Context) ([]Alert, error) {
	var answer struct{ Data struct{ Alerts []Alert } }
	err := m.get(ctx, "/api/v1/alerts", nil, func(d *json.Decoder) error { return d.Decode(&answer) })
	return answer.Data.Alerts, err
}

// Logs returns the fields of the latest log lines that match a query in LogsQL, the oldest first.
func (m *Monitoring) Logs(ctx context.Context, query string, since time.Duration, limit int) (lines []map[string]string, err error) {
	params := url.Values{"query": {query}, "start": {since.String()}, "limit": {strconv.Itoa(limit)}}
	err = m.get(ctx, "/select/logsql/query", params, func(d *json.Decoder) error {
		for {
			var line map[string]string
			if err := d.Decode(&line); errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return err
			}
			lines = append(lines, line)
		}
	})
	slices.Reverse(lines)
	return lines, err
}

func (m *Monitoring) get(ctx context.Context, path string, params url.Values, decode func(*json.Decoder) error) error {
	ctx, cancel := context.WithTimeout(ctx, monitoringTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, m.URL.String()+path+"?"+params.Encode(), nil)
	if err != nil {
		return err
	}
	answer, err := m.RoundTrip(r)
	if err != nil {
		return fmt.Errorf("cannot reach the monitoring store: %w; check its add-on, and your route to %s", err, m.URL.Host)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
		return fmt.Errorf("the monitoring store answered %s: %s", answer.Status, strings.TrimSpace(string(text)))
	}
	return decode(json.NewDecoder(answer.Body))
}
