// Package server runs a Pleiad server: it opens the store, creates or loads the keys of
// the installation, starts the controller and the HTTPS listener, and stops them in
// order. The logic of these parts is in other packages.
package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/auth/idp"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/store"
)

// DefaultPort is the default port of the HTTPS listener.
const DefaultPort = 9443

const defaultDrainTimeout = 10 * time.Second

// Options configure a server.
type Options struct {
	// DataDir is the directory of the embedded store, the image files, the key that encrypts
	// the store, and the administrator's token. Its mode is 0700.
	DataDir string
	// SealKey is the file with the key that encrypts the store; by default seal.key in
	// DataDir. Replicas that share an etcd need the same key.
	SealKey string
	// Listen is the address of the HTTPS listener, e.g. ":9443".
	Listen string
	// Advertise lists the names and addresses that users and nodes use to connect to this
	// server. Nodes prefer the first. The server's certificate contains all of them. If
	// empty, the server advertises all addresses of the machine.
	Advertise []string
	// TLSCert and TLSKey are the PEM files of a company's certificate for people. They are optional.
	TLSCert, TLSKey string
	// TLSListen is the address of a second listener. If it is set, only that one presents the
	// company's certificate.
	TLSListen string
	// Downloads is the directory with the command line for users, and its index. It is optional.
	Downloads string
	// EtcdEndpoints lists the URLs of an external etcd. If empty, the server runs its own.
	EtcdEndpoints []string
	// EtcdCA, EtcdCert and EtcdKey are the files for TLS connections to an external etcd.
	EtcdCA, EtcdCert, EtcdKey string
	// EtcdMaintenance says whether the server compacts and defragments an external etcd.
	EtcdMaintenance store.Maintenance
	// StoreQuotaGB limits the size of the embedded etcd; 0 means 8.
	StoreQuotaGB uint32
	// CertificateValidity is the lifetime of cluster certificates; 0 means one year. The
	// controller renews them before they expire.
	CertificateValidity time.Duration
	// IdentityProviders is the YAML file that configures OpenID Connect and LDAP. It is optional.
	IdentityProviders string
	// AuditLog is where audit entries are exported to; see audit.Exporter. It is optional.
	AuditLog string
	// AuditRetention is how long the store keeps audit entries; 0 means 90 days.
	AuditRetention time.Duration
	// AuditMaxEntries is how many audit entries the store keeps; 0 means 100,000.
	AuditMaxEntries uint32
	// BackupLimitGB is the total size of each project's cluster backups; 0 means 10.
	BackupLimitGB uint32
	// ContainerImageLimitGB is the total size of each project's container images on this server; 0 means 10.
	ContainerImageLimitGB uint32
	// DrainTimeout is how long the server waits for open requests when it stops; 0 means
	// 10 seconds.
	DrainTimeout time.Duration
	// AllowLocalContainers lets tenants' system containers run on the server's machine.
	AllowLocalContainers bool
	// UnsafeNoFsync speeds up tests. The embedded store can lose commits in a crash.
	UnsafeNoFsync bool

	// Kinds are built in. Images can carry further ones.
	Kinds      kind.Registry
	Connectors hypervisor.Connectors
	Version    string
	Commit     string
	Logger     *slog.Logger
	// Page has the files of the web page. It is optional.
	Page fs.FS
	// Manual serves the manual. It is optional.
	Manual api.Manual
	// release lets tests run a server as another release; see store.Options.Release.
	release string
	// Started is called before Ready. It is optional, and lets simulated nodes bypass HTTPS.
	Started func(*control.Controller)
	// Ready is called when the server accepts requests, with its address and the SHA-256
	// fingerprint of its CA. It is optional.
	Ready func(address, fingerprint string)
	// Supervise runs after Ready in a goroutine of its own. It must return once its context ends,
	// which happens when the server begins to stop. It is optional.
	Supervise func(context.Context, *Running)
}

// machineIDs identifies the machine that must be kept free of tenants' containers, if any.
func (o *Options) machineIDs() []string {
	if o.AllowLocalContainers {
		return nil
	}
	return driverkit.MachineIDs()
}

// storeOptions returns the options to open the store.
func (o *Options) storeOptions() (store.Options, error) {
	etcdTLS, err := o.etcdTLS()
	if err != nil {
		return store.Options{}, err
	}
	key := o.SealKey
	if key == "" {
		key = filepath.Join(o.DataDir, "seal.key")
	}
	sealer, err := store.NewFileSealer(key)
	if err != nil {
		return store.Options{}, err
	}
	return store.Options{
		DataDir: filepath.Join(o.DataDir, "store"), Endpoints: o.EtcdEndpoints, TLS: etcdTLS,
		Sealer: sealer, Logger: o.Logger, UnsafeNoFsync: o.UnsafeNoFsync, Release: o.release,
		Maintenance: o.EtcdMaintenance, Quota: int64(o.StoreQuotaGB) << 30,
	}, nil
}

func (o *Options) providers() (idp.Providers, error) {
	if o.IdentityProviders == "" {
		return idp.Providers{}, nil
	}
	return idp.Load(o.IdentityProviders)
}

// etcdTLS returns the TLS configuration for an external etcd, or nil without TLS.
func (o *Options) etcdTLS() (*tls.Config, error) {
	if o.EtcdCA == "" && o.EtcdCert == "" {
		return nil, nil
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if o.EtcdCA != "" {
		authorities, err := readChain(o.EtcdCA)
		if err != nil {
			return nil, fmt.Errorf("etcd CA: %w", err)
		}
		cfg.RootCAs = x509.NewCertPool()
		for _, ca := range authorities {
			cfg.RootCAs.AddCert(ca)
		}
	}
	if o.EtcdCert != "" {
		cert, _, err := readKeyPair("etcd", o.EtcdCert, o.EtcdKey)
		if err != nil {
			return nil, fmt.Errorf("etcd client certificate: %w", err)
		}
		cfg.Certificates = []tls.Certificate{cert}
	}
	return cfg, nil
}

// names returns the host names and addresses for the server's certificate, the advertised
// ones first.
func (o *Options) names() ([]string, error) {
	names := append([]string(nil), o.Advertise...)
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("addresses of this machine: %w", err)
	}
	var loopback []string
	for _, a := range addrs {
		n, ok := a.(*net.IPNet)
		switch {
		case !ok || n.IP.IsLinkLocalUnicast():
		case n.IP.IsLoopback():
			loopback = append(loopback, n.IP.String())
		default:
			names = append(names, n.IP.String())
		}
	}
	if host, err := os.Hostname(); err == nil {
		loopback = append(loopback, host)
	}
	return append(append(names, "localhost"), loopback...), nil
}

// nodeEndpoints returns the URLs for nodes: the advertised names, or by default all
// addresses of the machine that other machines can reach.
func (o *Options) nodeEndpoints(port int) ([]string, error) {
	names := o.Advertise
	if len(names) == 0 {
		addrs, err := net.InterfaceAddrs()
		if err != nil {
			return nil, fmt.Errorf("addresses of this machine: %w", err)
		}
		for _, a := range addrs {
			if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() && n.IP.To4() != nil {
				names = append(names, n.IP.String())
			}
		}
	}
	urls := make([]string, len(names))
	for i, n := range names {
		urls[i] = "https://" + net.JoinHostPort(n, strconv.Itoa(port))
	}
	return urls, nil
}
