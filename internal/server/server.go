package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/audit"
	"github.com/pleiad/pleiad/internal/docker"
	"github.com/pleiad/pleiad/internal/docker/imagecache"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/server/localserver"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
	"github.com/pleiad/pleiad/internal/store/restic"
	"github.com/pleiad/pleiad/kinds"
)

// gcPercent trades CPU time for memory. Go's default of 100 lets the heap grow to twice its live
// size, which is hundreds of megabytes in a large installation.
const gcPercent = 50

// Run starts a server and runs it until ctx is cancelled. It then waits up to DrainTimeout
// for open requests, stops the controller, and closes the store. It returns an error if the
// server cannot start or if the store fails.
func Run(ctx context.Context, o Options) (err error) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	// These checks come first, so that a mistake in the settings leaves nothing behind.
	files := &files{}
	if err := errors.Join(files.load(&o), o.probePorts(ctx), refuseRoot(o.DataDir)); err != nil {
		return err
	}
	if err := os.MkdirAll(o.DataDir, 0o700); err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	var export io.Writer
	if o.AuditLog != "" {
		if export, err = audit.Exporter(o.AuditLog); err != nil {
			return fmt.Errorf("audit log: %w", err)
		}
	}
	id, release, err := replicaID(o.DataDir)
	if err != nil {
		return err
	}
	defer release()
	if o.DrainTimeout == 0 {
		o.DrainTimeout = defaultDrainTimeout
	}
	at, err := o.storeOptions()
	if err != nil {
		return err
	}
	files.followEtcdCertificate(at.TLS)
	st, err := store.Open(ctx, at)
	if err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	defer func() { err = errors.Join(err, st.Close()) }()

	identity, err := loadIdentity(ctx, st, time.Now)
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}
	images, err := openImages(filepath.Join(o.DataDir, "images"), st, o.Logger)
	if err != nil {
		return err
	}
	sockets, err := o.listen(ctx)
	if err != nil {
		return err
	}
	defer sockets.close()
	listener := sockets.main
	port := listener.Addr().(*net.TCPAddr).Port
	endpoints, err := o.nodeEndpoints(port)
	if err != nil {
		return err
	}
	hostname, _ := os.Hostname() // only for display: replicas are identified by id
	name := fmt.Sprintf("%s:%d", hostname, port)
	offered, err := openDownloads(o.Downloads, o.Version)
	if err != nil {
		o.Logger.Warn("cannot offer the command line for download", "directory", o.Downloads, "error", err)
	}
	controller := control.New(control.Config{
		Store: st, Kinds: o.Kinds, Library: &declared.Library{Mends: kinds.Mends()}, SoloRoles: []kind.SoloRole{spec.Role},
		Connectors: o.Connectors, Images: images, Identity: identity.control(),
		NodeEndpoints: endpoints, StoreEndpoints: o.EtcdEndpoints, Replica: id, ReplicaName: name, Version: o.Version,
		CertificateValidity: o.CertificateValidity, MachineIDs: o.machineIDs(), Peers: peers{identity, id}, Logger: o.Logger,
		Providers: &files.providers, AuditRetention: o.AuditRetention, AuditMaxEntries: int(o.AuditMaxEntries), AuditExport: export,
		// Files without a record are deleted, so each installation has its own directory.
		BackupDir: filepath.Join(o.DataDir, "backups", identity.control().ID), BackupLimit: int64(o.BackupLimitGB) << 30,
		ChangesDir: filepath.Join(o.DataDir, "backups", "changes", identity.control().ID), TryPasswords: true,
		ImportsDir:  filepath.Join(o.DataDir, "imports"),
		ContentsDir: filepath.Join(o.DataDir, "backups", "contents"), Restic: restic.Paths(),
		CompanyCAs:      func() []byte { return files.company.Load().trustAnchors() },
		MachinePackages: offered.machinePackages(),
	})
	writeToken := func(ctx context.Context) error {
		return writeAdminToken(ctx, controller, filepath.Join(o.DataDir, localserver.TokenFile), name, o.Logger)
	}
	tokenErr := writeToken(ctx)
	if tokenErr != nil && !isFull(tokenErr) {
		return fmt.Errorf("administrator's token: %w", tokenErr)
	}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var open sync.WaitGroup // requests, and the links of nodes
	config := apiConfig(ctx, o, st, identity, controller, files)
	containers := docker.New(controller, o.containerImages(identity))
	config.Links, config.Docker = &open, containers
	handler := offered.before(api.New(config))
	running, err := o.announce(ctx, controller, identity, files, sockets, endpoints)
	if err != nil {
		return err
	}
	tlsConfig, fingerprint := running.certificate.tlsConfig(), running.certificate.issuer()
	srv := api.NewHTTPServer(counted(&open, identity.withCurrentCAs(handler)), tlsConfig, o.Logger)
	requests, cancelRequests := context.WithCancel(context.WithoutCancel(ctx))
	defer cancelRequests()
	srv.BaseContext = func(net.Listener) context.Context { return requests }

	var wg sync.WaitGroup
	wg.Go(func() {
		if err := controller.Run(ctx); err != nil {
			cancel(err)
		}
	})
	for _, l := range sockets.withTLS(newHandshakeGate(controller.Nodes.ExcuseSilence).guard(tlsConfig), files) {
		wg.Go(func() {
			if err := srv.Serve(l); !errors.Is(err, http.ErrServerClosed) {
				cancel(fmt.Errorf("serve: %w", err))
			}
		})
	}
	wg.Go(func() {
		select {
		case err := <-st.Failed():
			cancel(fmt.Errorf("the store failed: %w", err))
		case <-ctx.Done():
		}
	})
	if tokenErr != nil {
		o.Logger.Error("cannot write the administrator's token until the store has room", "error", tokenErr)
		wg.Go(func() { onceWritable(ctx, st, writeToken) })
	}
	wg.Go(func() { controller.Usage.Run(ctx, filepath.Join(o.DataDir, "usage.gob")) })
	wg.Go(func() { containers.Run(ctx) })
	if o.Started != nil {
		o.Started(controller)
	}
	o.Logger.Info("serving", "address", listener.Addr().String(), "caSha256", fingerprint, "nodes", endpoints)
	if o.Ready != nil {
		o.Ready(listener.Addr().String(), fingerprint)
	}
	if o.Supervise != nil {
		wg.Go(func() { o.Supervise(ctx, running) })
	}
	<-ctx.Done()
	cause := context.Cause(ctx)
	o.Logger.Info("stopping", "cause", cause)
	shutdown, done := context.WithTimeout(context.WithoutCancel(ctx), o.DrainTimeout)
	defer done()
	if err := srv.Shutdown(shutdown); err != nil {
		o.Logger.Warn("requests did not finish in time and were cancelled", "error", err)
		cancelRequests()
		_ = srv.Close()
	}
	wg.Wait()
	open.Wait() // cancelled requests still need the store to clean up
	if errors.Is(cause, context.Canceled) {
		return nil
	}
	return cause
}

// announce writes the files that tell people how to reach the server: its certificate, its URLs and
// the setup link.
func (o *Options) announce(ctx context.Context, c *control.Controller, id *identity, f *files, sockets listeners, endpoints []string) (*Running, error) {
	// Clients that pin Pleiad's CA can use the names of the company's certificate too.
	names := func() ([]string, error) {
		own, err := o.names()
		return append(own, f.company.Load().names()...), err
	}
	certificate, err := newServingCertificate(id, filepath.Join(o.DataDir, localserver.CertificateFile), names, o.Logger)
	if err != nil {
		return nil, err
	}
	publicURL := sockets.publicURL(o.Advertise, endpoints, f.company.Load())
	if err := localserver.Announce(o.DataDir, sockets.localURL(), publicURL); err != nil {
		o.Logger.Warn(`cannot record the server's URL for "pleiad setup"`, "error", err)
	}
	r := &Running{SetupLinkFile: filepath.Join(o.DataDir, setupLinkFile), files: f, certificate: certificate}
	// A server with a full disk must still start, and admin.token works without a link.
	if r.SetupLink, err = writeSetupLink(ctx, c, r.SetupLinkFile, publicURL); err != nil {
		o.Logger.Error(`cannot create the setup link; run "pleiad setup link"`, "error", err)
	}
	return r, nil
}

// containerImages returns the cache of the installation, which deletes the files of projects that it does not know.
func (o *Options) containerImages(id *identity) *imagecache.Cache {
	return &imagecache.Cache{Dir: filepath.Join(o.DataDir, "container-images", id.id), Limit: cmp.Or(int64(o.ContainerImageLimitGB)<<30, imagecache.DefaultLimit)}
}

// counted returns a handler that adds its open requests to a WaitGroup.
func counted(open *sync.WaitGroup, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		open.Add(1)
		defer open.Done()
		h.ServeHTTP(w, r)
	})
}

// openImages opens the directory of image files. It deletes files without a record in the
// store, which a crash during an upload leaves behind. It keeps all files if the store has
// no images, since the files may belong to another store. It also keeps files that a
// restore of the store may have forgotten.
func openImages(dir string, st *store.Store, log *slog.Logger) (*imagefile.Store, error) {
	images, err := imagefile.Open(dir)
	if err != nil {
		return nil, err
	}
	recorded, _, err := store.Images.List(st, store.Query{})
	if err != nil {
		return nil, err
	}
	restores, _, err := store.Restores.List(st, store.Query{})
	if err != nil {
		return nil, err
	}
	if len(recorded) == 0 {
		return images, nil
	}
	pruned, err := images.Prune(func(id string) bool {
		return slices.ContainsFunc(recorded, func(img *model.Image) bool { return img.ID == id }) ||
			slices.ContainsFunc(restores, func(r *model.Restore) bool { return r.MayHaveForgotten(id) })
	})
	if len(pruned) > 0 {
		log.Warn("deleted image files without a record", "images", pruned)
	}
	return images, err
}
