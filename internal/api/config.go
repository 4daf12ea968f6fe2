package api

import (
	"context"
	"crypto/x509"
	"io"
	"io/fs"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Config holds the services behind the API. ReplicaCertificate and all later fields are
// optional, unless their comment says otherwise.
type Config struct {
	Services

	// Store is where the API reads objects.
	Store *store.Store
	// Overrides replace the store as the source of some nouns, for tests.
	Overrides []Override

	// Status reports the state of the system's components.
	Status        func(context.Context) (model.SystemStatus, error)
	Backups       Backups
	Authenticator Authenticator
	// Nodes serves the agents inside nodes.
	Nodes Nodes
	// NodeFromCertificate returns the id of the node that a client certificate belongs
	// to. The listener has verified the certificate's chain.
	NodeFromCertificate func(*x509.Certificate) (string, error)
	// Info is the answer of /v1/info.
	Info model.Info
	// Auth is the answer of /v1/auth.
	Auth model.AuthInfo
	// Providers lists the identity providers, which a reload can change. If nil, Auth has them.
	Providers func() []model.IdentityProvider
	// CompanyCAs returns what verifies the company's certificate, in PEM. It is optional.
	CompanyCAs func() []byte

	// ReplicaCertificate reports whether a client certificate belongs to another
	// replica. The listener has verified its chain. If nil, no replica has access.
	ReplicaCertificate func(*x509.Certificate) bool
	// Peers serves the other replicas. It is required with ReplicaCertificate.
	Peers Peers
	// Current returns once reads show everything that any replica committed before the
	// call, or a *model.Error with CodeStoreUnavailable. If nil, reads are always current.
	Current func(context.Context) error
	// Audit records a request that changes something or hands out credentials.
	Audit AuditLog
	// Docker serves the projects' Docker endpoints.
	Docker Docker
	// Page has the files of the web page.
	Page fs.FS
	// Manual serves /manual. If nil, the server has no manual.
	Manual Manual
	// Logger gets one line per request, and the causes of internal errors.
	Logger *slog.Logger
	// Metrics is the registry that /metrics shows and that the API adds its own metrics to.
	Metrics *prometheus.Registry
	// Healthy returns an error if the server cannot do its work.
	Healthy func(context.Context) error
	// Life ends when the server begins to stop. Event streams and long polls end with it.
	Life context.Context
	// Links has the goroutines of nodes' links, which outlast their requests and end with Life.
	Links *sync.WaitGroup
	// HeartbeatInterval is how often nodes should send heartbeats; 0 means 10 seconds.
	HeartbeatInterval time.Duration
}

// Backups exports the store and describes how it is encrypted.
type Backups interface {
	// Backup writes a backup of the whole store. After an error, the output is not a
	// valid backup.
	Backup(ctx context.Context, w io.Writer) error
	// SealKeys lists the keys that encrypt the stored values.
	SealKeys(ctx context.Context) (model.SealKeys, error)
}
