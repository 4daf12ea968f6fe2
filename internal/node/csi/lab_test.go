package csi

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

// lab is the driver with Pleiad's real API, controller and store. The host is simulated, but its
// disks are real.
type lab struct {
	*controltest.World
	pleiad *controltest.Server
	conn   *grpc.ClientConn

	dir, url, clusterID, node, token string
}

func check(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// newLab returns a lab whose node is a virtual machine or a system container.
func newLab(t *testing.T, machine bool) *lab {
	l := &lab{dir: t.TempDir(), World: controltest.New(t, nil)}
	cfg := l.Config("a")
	cfg.Connectors["sim"] = connector{l.Fleet, &realDisks{dir: l.dir, machine: machine}}
	l.pleiad = controltest.Run(control.New(cfg))
	l.Serve(l.pleiad)
	l.SetUp(l.pleiad, controltest.Memory(10), "h1")
	l.createCluster(t)

	c := l.pleiad.Controller
	server := httptest.NewTLSServer(api.New(api.Config{Services: api.ServicesOf(c), Store: l.Store, Authenticator: c.Accounts.Auth, Audit: c.Audit}))
	t.Cleanup(server.Close)
	l.url = server.URL
	l.write("urls", l.url)
	l.write("token", l.token)
	l.write("ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))

	socket := filepath.Join(l.dir, "s")
	served := make(chan error)
	go func() {
		served <- Serve(t.Context(), socket, slog.New(slog.DiscardHandler), NewController(l.dir), NewNode(l.node, l.dir))
	}()
	var err error
	l.conn, err = grpc.NewClient("unix:"+socket, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
	check(t, err)
	t.Cleanup(func() { check(t, l.conn.Close(), <-served) })
	return l
}

func (l *lab) createCluster(t *testing.T) {
	l.Update(func(tx *store.Tx) error {
		image, err := store.Images.Get(tx, l.Image)
		if err != nil {
			return err
		}
		image.Node.AddOns = []model.AddOn{{Name: "storage", Version: "v1", Default: true, Token: true}}
		return store.Images.Put(tx, image)
	})
	l.clusterID = l.Done(l.pleiad.Clusters.CreateCluster(t.Context(), l.Project, controltest.ClusterSpec("demo", 1)))
	nodes, _, err := store.VMs.List(l.Store, store.Query{})
	check(t, err)
	l.node = nodes[0].Name
	token := addon.Token{ClusterID: l.clusterID, AddOn: "storage"}
	controltest.Await(l.World, clusters.Secrets, "the add-on's token", func() bool {
		issued, err := clusters.Secrets.Get(l.Store, l.clusterID)
		check(t, err)
		token.Secret = issued.Secrets[addon.TokenSecret("storage")].Token
		return token.Secret != ""
	})
	l.token = token.Encode()
}

func (l *lab) write(name, content string) {
	check(l.T, os.WriteFile(filepath.Join(l.dir, name), []byte(content), 0o600))
}

type connector struct {
	hypervisor.Connector
	disks *realDisks
}

func (c connector) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	d, fingerprint, err := c.Connector.Connect(ctx, t)
	return host{d, c.disks}, fingerprint, err
}

// realDisks keeps each disk in a file. A machine gets it as a loop device, with an entry below
// dir/sys. A container gets an empty file system instead.
type realDisks struct {
	dir      string
	machine  bool
	attached sync.Map // device or mount point by id
}

func (r *realDisks) file(id string) string { return filepath.Join(r.dir, id) }

func (r *realDisks) sys(device string) string {
	return filepath.Join(r.dir, "sys/block", filepath.Base(device), "device")
}

type host struct {
	hypervisor.Driver
	*realDisks
}

func run(name string, args ...string) (string, error) {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		err = model.Errorf(model.CodeHypervisorError, "%s: %v: %s", name, err, out)
	}
	return strings.TrimSpace(string(out)), err
}

func (h host) CreateDisk(ctx context.Context, s hypervisor.DiskSpec) (err error) {
	if s.Source != "" {
		_, err = run("cp", "--sparse=always", h.file(s.Source), h.file(s.ID))
	} else {
		_, err = run("truncate", "--size", fmt.Sprint(s.Size), h.file(s.ID))
	}
	return errors.Join(err, h.Driver.CreateDisk(ctx, s))
}

func (h host) GrowDisk(ctx context.Context, id string, size int64) error {
	err := os.Truncate(h.file(id), size)
	if device, ok := h.attached.Load(id); ok && h.machine && err == nil {
		_, err = run("losetup", "--set-capacity", device.(string))
	}
	return errors.Join(err, h.Driver.GrowDisk(ctx, id, size))
}

func (h host) Disks(ctx context.Context) ([]hypervisor.Disk, error) {
	all, err := h.Driver.Disks(ctx)
	for i := range all {
		if h.machine {
			all[i].Serial = all[i].ID
		}
	}
	return all, err
}

func (h host) AttachDisk(ctx context.Context, vmID string, at hypervisor.DiskAt) error {
	_, repeated := h.attached.Load(at.ID)
	if err := h.Driver.AttachDisk(ctx, vmID, at); err != nil || repeated {
		return err
	}
	if !h.machine {
		path := filepath.Join(h.dir, at.Path)
		h.attached.Store(at.ID, path)
		return errors.Join(os.MkdirAll(path, 0o700), unix.Mount("tmpfs", path, "tmpfs", 0, ""))
	}
	device, err := run("losetup", "--find", "--show", h.file(at.ID))
	if err != nil {
		return err
	}
	h.attached.Store(at.ID, device)
	return errors.Join(os.MkdirAll(h.sys(device), 0o700), os.WriteFile(h.sys(device)+"/vpd_pg80", []byte("\x00\x80\x00\x24"+at.ID), 0o600))
}

func (h host) DetachDisk(ctx context.Context, vmID, id string) (err error) {
	switch at, ok := h.attached.LoadAndDelete(id); {
	case ok && h.machine:
		_, err = run("losetup", "--detach", at.(string))
		err = errors.Join(err, os.RemoveAll(h.sys(at.(string))))
	case ok:
		err = unix.Unmount(at.(string), unix.MNT_DETACH)
	}
	return errors.Join(err, h.Driver.DetachDisk(ctx, vmID, id))
}
