// Package vspheretest runs govmomi's simulator as a vCenter or a standalone ESXi.
//
// It corrects the simulator where a driver could otherwise pass by mistake. For example, ESXi
// cannot clone, a disk with a parent cannot grow, Destroy deletes attached disks but leaves
// other files, and vCenter's machines have their own certificate. It also keeps the content of
// disks, tells Guests about power operations, and injects faults.
//
// The simulator is not safe for concurrent changes, so the server handles one request at a time.
package vspheretest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

// Accounts. Both have the same password.
const (
	Username         = "pleiad@vsphere.local"
	ReadOnlyUsername = "auditor@vsphere.local"
	Password         = "correct-horse"
)

// Names in the inventory. Further clusters and datastores have the next numbers. ESXi has only
// Network and the datastores.
const (
	Datacenter = "DC0"
	Cluster    = "DC0_C0"
	Network    = "VM Network"
	PortGroup  = "DC0_DVPG0"
	Datastore  = "LocalDS_0"
	// Policy is a storage policy. Only the last datastore satisfies any policy.
	Policy = "vSAN Default Storage Policy"
)

// Options configure a Server. The zero value is a vCenter with one cluster of three machines.
type Options struct {
	ESXi bool
	// Listen is the server's address. The default is a free port on the loopback interface.
	Listen string
	// Password replaces the default password.
	Password string
	// Machines is the number per cluster. Each has 16 threads, 64 GiB and all datastores.
	Clusters, Machines, Datastores int
	// Guests may be nil.
	Guests Guests
}

type reference = types.ManagedObjectReference

// Server is a simulated vCenter or ESXi.
type Server struct {
	options    Options
	model      *simulator.Model
	objects    *simulator.Registry
	datastores []*simulator.Datastore
	api        *listener
	machine    *listener // stands for all of vCenter's machines

	closing context.Context
	cancel  func()
	tasks   sync.WaitGroup
	busy    driverkit.Locks // by InstanceUuid

	mu        sync.Mutex // guards the simulator and the following fields
	watcher   taskWatcher
	overrides map[string]mo.Reference // by the type of object
	initial   []string
	calls     map[string]int
	faults    map[string]Fault // by method
	current   Fault            // of the request that is being served
	revoked   []string
	free      map[string]int64 // by datastore
	skew      time.Duration
	leases    map[string]*lease
	tagging   tagging
	cloning   map[string]bool      // by folder and name
	locked    map[string]bool      // disks, by path
	policies  map[reference]string // by VM
}

// Start starts a server.
func Start(o Options) (_ *Server, err error) {
	o.Password = cmp.Or(o.Password, Password)
	s := &Server{
		options: o, calls: map[string]int{}, faults: map[string]Fault{}, free: map[string]int64{},
		leases: map[string]*lease{}, cloning: map[string]bool{}, locked: map[string]bool{}, policies: map[reference]string{},
	}
	s.closing, s.cancel = context.WithCancel(context.Background())
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	if err := createInventory(s); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.api, err = listen(cmp.Or(o.Listen, "127.0.0.1:0"), frontend{s}); err != nil {
		return nil, err
	}
	s.machine, err = listen("127.0.0.1:0", http.HandlerFunc(frontend{s}.serveMachine))
	s.initial = contents(s)
	return s, err
}

// Close stops the server and deletes its files. It does not stop guests.
func (s *Server) Close() {
	s.cancel()
	for _, l := range []*listener{s.api, s.machine} {
		if l != nil {
			l.CloseClientConnections()
			l.Close()
		}
	}
	s.tasks.Wait()
	s.model.Remove()
}

// Address returns the server's host and port.
func (s *Server) Address() string { return s.api.Listener.Addr().String() }

// Certificate returns the server's self-signed certificate.
func (s *Server) Certificate() *x509.Certificate { return s.api.certificate.Load().Leaf }

// Fingerprint returns the SHA-256 of the server's certificate.
func (s *Server) Fingerprint() string { return pki.Fingerprint(s.Certificate().Raw) }

// Target returns the address and the credentials of the server, without settings.
func (s *Server) Target() hypervisor.Target {
	return hypervisor.Target{Address: s.Address(), Fingerprint: s.Fingerprint(), Username: Username, Password: s.options.Password, Metadata: map[string]string{}}
}

// RenewCertificate replaces the certificate. Like the restart that this takes, it ends all
// sessions and connections.
func (s *Server) RenewCertificate() (fingerprint string, err error) {
	err = s.api.renew()
	s.api.CloseClientConnections()
	s.ExpireSessions()
	return s.Fingerprint(), err
}

// listener is an HTTPS server whose certificate can change.
type listener struct {
	*httptest.Server
	certificate atomic.Pointer[tls.Certificate]
}

func listen(address string, handler http.Handler) (*listener, error) {
	l := &listener{}
	if err := l.renew(); err != nil {
		return nil, err
	}
	socket, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return l.certificate.Load(), nil }}
	l.Server = &httptest.Server{Listener: tls.NewListener(socket, config), Config: &http.Server{Handler: handler, ErrorLog: log.New(quiet{}, "", 0)}}
	l.Start()
	return l, nil
}

// quiet drops the log lines about clients that rejected the certificate.
type quiet struct{}

func (quiet) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("TLS handshake error")) {
		return len(line), nil
	}
	return os.Stderr.Write(line)
}

func (l *listener) renew() error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	leaf, err := x509.ParseCertificate(der)
	l.certificate.Store(&tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf})
	return err
}

// thumbprint returns the SHA-1 that vCenter reports for a machine.
func (l *listener) thumbprint() string { return soap.ThumbprintSHA1(l.certificate.Load().Leaf) }
