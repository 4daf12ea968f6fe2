package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	embeddedTxnOps = 16384
	externalTxnOps = 128 // etcd's own default
	// embeddedTxnBytes is the maximum size of an update before compression, with any etcd.
	embeddedTxnBytes     = 8 << 20
	embeddedRequestBytes = embeddedTxnBytes + 1<<20
	// DefaultQuota is the default of Options.Quota.
	DefaultQuota = 8 << 30
	// snapshotEntries is the number of raft entries between snapshots on disk. After a restart,
	// etcd replays the entries since the last snapshot. If there are more than 100, it may
	// compact some of them before raft has marked them as applied, and raft panics if its
	// election timer fires at that moment.
	snapshotEntries = 100
	// keptEntries is the number of raft entries that stay in memory. No follower needs them, but
	// they must be more than a restart replays.
	keptEntries = 10 * snapshotEntries
)

// engine is an etcd server in this process. It opens no sockets.
type engine struct {
	etcd  *embed.Etcd
	lock  *os.File
	calls engineCalls
	dead  chan struct{} // closed when haltForever has stopped one of etcd's goroutines
}

// startEngine starts etcd in dir and waits until it is ready. If etcd fails fatally, now or
// later, died is called with the reason.
func startEngine(ctx context.Context, dir string, o Options, ready *atomic.Bool, died func(error)) (*engine, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("store: data directory: %w", err)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return nil, err
	}
	cfg := embed.NewConfig()
	cfg.Name = "pleiad"
	cfg.Dir = filepath.Join(dir, "etcd")
	cfg.ListenPeerUrls, cfg.ListenClientUrls = nil, nil
	// A member needs a URL even if it does not listen there.
	cfg.AdvertisePeerUrls = []url.URL{{Scheme: "http", Host: "127.0.0.1:2380"}}
	cfg.AdvertiseClientUrls = nil
	cfg.InitialCluster = cfg.InitialClusterFromName(cfg.Name)
	// A single member elects itself after one election timeout. Without a network to wait
	// for, short ticks reduce that to 0.1 seconds.
	cfg.TickMs, cfg.ElectionMs = 20, 100
	cfg.MaxTxnOps = embeddedTxnOps
	cfg.MaxRequestBytes = embeddedRequestBytes
	cfg.QuotaBackendBytes = o.Quota
	// Old revisions are needed only briefly, for example to resume an interrupted watch.
	cfg.AutoCompactionMode, cfg.AutoCompactionRetention = embed.CompactorModePeriodic, "10m"
	cfg.SnapshotCount, cfg.SnapshotCatchUpEntries = snapshotEntries, keptEntries
	cfg.UnsafeNoFsync = o.UnsafeNoFsync
	e := &engine{lock: lock, dead: make(chan struct{})}
	markDead := sync.OnceFunc(func() { close(e.dead) })
	core := &etcdLog{log: o.Logger.With("component", "etcd"), ready: ready, died: func(err error) {
		markDead()
		died(err)
	}}
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.New(core, zap.WithFatalHook(haltForever{})))

	done := make(chan error, 1)
	go func() {
		// If the disk fails during its first writes, etcd panics or ends this goroutine
		// through the hook. The caller must get an error in both cases.
		defer func() {
			if p := recover(); p != nil {
				done <- fmt.Errorf("%v", p)
			}
		}()
		etcd, err := embed.StartEtcd(cfg)
		if err == nil {
			e.etcd = etcd
			select {
			case <-etcd.Server.ReadyNotify():
			case <-etcd.Server.StopNotify():
				err = errors.New("stopped while starting")
			}
		}
		done <- err
	}()
	select {
	case err := <-done:
		if err != nil {
			lock.Close()
			return nil, fmt.Errorf("store: cannot start etcd in %s: %w", cfg.Dir, err)
		}
		return e, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("store: cannot start etcd in %s: %w", cfg.Dir, context.Cause(ctx))
	}
}

// lockDir prevents two processes from using the same data directory. Without it, etcd would
// wait silently for the first process to end.
func lockDir(dir string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("store: data directory: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		return nil, fmt.Errorf("store: data directory %s is %w: %w", dir, ErrInUse, err)
	}
	return f, nil
}

// stop waits for the running calls, and stops etcd. A dead engine cannot be stopped; it ends with the process.
func (e *engine) stop() error {
	select {
	case <-e.calls.end():
	case <-e.dead:
	}

	select {
	case <-e.dead:
		return nil
	default:
		e.etcd.Close()
		return e.lock.Close()
	}
}

// dial creates a client for an external cluster. It does not wait for a connection.
func dial(endpoints []string, o Options, ready *atomic.Bool) (*clientv3.Client, error) {
	core := &etcdLog{log: o.Logger.With("component", "etcd client"), ready: ready, died: func(error) {}}
	client, err := clientv3.New(clientv3.Config{
		Endpoints:            endpoints,
		TLS:                  o.TLS,
		DialTimeout:          5 * time.Second,
		DialKeepAliveTime:    5 * time.Second,
		DialKeepAliveTimeout: 3 * time.Second,
		MaxCallSendMsgSize:   embeddedRequestBytes + grpcAllowance,
		Logger:               zap.New(core),
	})
	if err != nil {
		return nil, fmt.Errorf("store: etcd endpoints: %w", err)
	}
	return client, nil
}

// checkSpace returns an error if less than min bytes are free on the disk of dir. etcd does
// not survive a full disk, so it is better to refuse writes in time.
func checkSpace(dir string, min uint64) error {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err != nil {
		return fmt.Errorf("store: data directory: %w", err)
	}
	if free := fs.Bavail * uint64(fs.Bsize); free < min {
		return model.Errorf(model.CodeStorageFull,
			"the disk of the server's data directory has %d MB free, less than the %d MB it must keep", free>>20, min>>20).
			With("free", strconv.FormatUint(free, 10)).With("required", strconv.FormatUint(min, 10)).
			WithAction("free space on the server's disk")
	}
	return nil
}

// etcdLog forwards etcd's warnings and errors to a slog.Logger. Until ready is set it logs
// them as debug messages, as even a normal start causes some, and Open returns real errors.
type etcdLog struct {
	log   *slog.Logger
	with  []zapcore.Field
	ready *atomic.Bool
	died  func(error) // called when etcd reports a fatal error
}

func (l *etcdLog) Enabled(level zapcore.Level) bool { return level >= zapcore.WarnLevel }

func (l *etcdLog) With(fields []zapcore.Field) zapcore.Core {
	return &etcdLog{l.log, append(l.with[:len(l.with):len(l.with)], fields...), l.ready, l.died}
}

func (l *etcdLog) Check(e zapcore.Entry, c *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if l.Enabled(e.Level) {
		return c.AddCore(e, l)
	}
	return c
}

func (l *etcdLog) Write(e zapcore.Entry, fields []zapcore.Field) error {
	enc := zapcore.NewMapObjectEncoder()
	var cause error
	for _, f := range append(l.with[:len(l.with):len(l.with)], fields...) {
		f.AddTo(enc)
		if err, ok := f.Interface.(error); ok && f.Type == zapcore.ErrorType {
			cause = err
		}
	}
	attrs := make([]any, 0, 2*len(enc.Fields))
	for k, v := range enc.Fields {
		attrs = append(attrs, k, v)
	}
	level := slog.LevelError
	switch {
	case e.Level > zapcore.ErrorLevel:
	case !l.ready.Load():
		level = slog.LevelDebug
	case e.Level < zapcore.ErrorLevel:
		level = slog.LevelWarn
	}
	l.log.Log(context.Background(), level, e.Message, attrs...)
	if e.Level > zapcore.ErrorLevel {
		err := fmt.Errorf("store: etcd: %s", e.Message)
		if cause != nil {
			err = fmt.Errorf("%w: %w", err, cause)
		}
		l.died(err)
	}
	return nil
}

func (l *etcdLog) Sync() error { return nil }

// haltForever blocks the goroutine in which etcd hit a fatal error. By default etcd would exit
// the process at once; if only the goroutine ended, its deferred calls would panic. Instead,
// Store.Failed tells the process to shut down properly.
type haltForever struct{}

func (haltForever) OnWrite(*zapcore.CheckedEntry, []zapcore.Field) { select {} }
