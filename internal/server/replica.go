package server

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/model"
)

// replicaOrganization is the organization in the certificates of replicas. It distinguishes
// them from other certificates of the CA.
const replicaOrganization = "pleiad:replicas"

const (
	// replicaCertificateTTL is the lifetime of a client certificate. Each is for one request,
	// and a download can take long.
	replicaCertificateTTL = time.Hour
	replicaAnswerTimeout  = 10 * time.Second // until the answer starts
)

// replicaID returns the id of this replica. The first start creates it in the data
// directory. replicaID locks the directory until release is called, because two processes
// with the same id would end each other's sessions.
func replicaID(dir string) (id string, release func(), err error) {
	lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return "", nil, fmt.Errorf("data directory: %w", err)
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return "", nil, errors.Join(fmt.Errorf("another server uses the data directory %s: %w", dir, err), lock.Close())
	}
	release = func() { _ = lock.Close() }
	path := filepath.Join(dir, "replica.id")
	b, err := os.ReadFile(path)
	if err == nil {
		if id = strings.TrimSpace(string(b)); uuid.Validate(id) == nil {
			return id, release, nil
		}
		err = fmt.Errorf("%s contains no valid id; delete it to get a new one", path)
	}
	if errors.Is(err, os.ErrNotExist) {
		id = uuid.NewString()
		err = atomicfile.Write(path, []byte(id+"\n"), 0o600)
	}
	if err != nil {
		release()
		return "", nil, fmt.Errorf("replica id: %w", err)
	}
	return id, release, nil
}

// isReplica reports whether a verified certificate belongs to a replica.
func isReplica(c *x509.Certificate) bool {
	return slices.Contains(c.Subject.Organization, replicaOrganization)
}

// peers connects to the other replicas.
type peers struct {
	identity *identity
	id       string
}

// ImageFile implements images.Peers.
func (p peers) ImageFile(ctx context.Context, endpoints []string, id string) (io.ReadCloser, error) {
	return p.download(ctx, endpoints, api.PathReplicaImage+url.PathEscape(id))
}

// BackupFile implements backupfiles.Peers.
func (p peers) BackupFile(ctx context.Context, endpoints []string, id string) (io.ReadCloser, error) {
	return p.download(ctx, endpoints, api.PathReplicaBackup+url.PathEscape(id))
}

// ChangesFile implements changelogs.Peers.
func (p peers) ChangesFile(ctx context.Context, endpoints []string, id, name string) (io.ReadCloser, error) {
	return p.download(ctx, endpoints, api.PathReplicaChanges+url.PathEscape(id)+"?name="+url.QueryEscape(name))
}

func (p peers) download(ctx context.Context, endpoints []string, path string) (io.ReadCloser, error) {
	trust, err := p.identity.cas.Trust()
	if err != nil {
		return nil, err
	}
	pair, err := trust.Current().Issue(pki.Leaf{
		CommonName: p.id, Organization: []string{replicaOrganization}, Client: true, Validity: replicaCertificateTTL,
	}, p.identity.clock(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("create a client certificate: %w", err)
	}
	certificate, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	if err != nil {
		return nil, fmt.Errorf("create a client certificate: %w", err)
	}
	transport := &http.Transport{
		// Replicas are in the same network, so there is no proxy.
		DialContext:           (&net.Dialer{Timeout: replicaAnswerTimeout, KeepAlive: 15 * time.Second}).DialContext,
		TLSClientConfig:       &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: trust.Pool(), Certificates: []tls.Certificate{certificate}},
		TLSHandshakeTimeout:   replicaAnswerTimeout,
		ResponseHeaderTimeout: replicaAnswerTimeout,
		DisableKeepAlives:     true,
	}
	client := &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	var failures []error
	for _, e := range endpoints {
		q, err := http.NewRequestWithContext(ctx, http.MethodGet, e+path, nil)
		if err != nil {
			return nil, err
		}
		response, err := client.Do(q)
		if err == nil && response.StatusCode == http.StatusOK {
			return response.Body, nil
		}
		if err == nil {
			refusal := &model.Error{}
			body, rerr := io.ReadAll(io.LimitReader(response.Body, 64<<10))
			err = errors.Join(fmt.Errorf("%s answered %s", e, response.Status), rerr, response.Body.Close())
			if json.Unmarshal(body, refusal) == nil && refusal.Code != "" {
				err = fmt.Errorf("%w: %w", err, refusal)
			}
		}
		failures = append(failures, err)
	}
	return nil, errors.Join(failures...)
}
