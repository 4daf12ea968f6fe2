package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
)

// errAbsent means that a source has no bootstrap document for this node yet.
var errAbsent = errors.New("no bootstrap document")

// lxdSockets are the sockets on which LXD and Incus serve the instance's configuration.
var lxdSockets = []string{"/dev/lxd/sock", "/dev/incus/sock"}

// source is a place where a hypervisor provides the bootstrap document.
type source struct {
	name string
	read func(ctx context.Context) (bootstrap.Bootstrap, error)
}

// sources returns the sources that need no network, in the order in which they are read.
func sources(root string, runner Runner) []source {
	out := []source{{bootstrap.Path, func(context.Context) (bootstrap.Bootstrap, error) {
		return readDocument(filepath.Join(root, bootstrap.Path))
	}}}
	for _, s := range lxdSockets {
		out = append(out, source{s, func(ctx context.Context) (bootstrap.Bootstrap, error) {
			return readDevLXD(ctx, filepath.Join(root, s))
		}})
	}
	g := guest{root: root, runner: runner}
	out = append(out, source{"guestinfo", g.readGuestinfo})
	for _, s := range seeds {
		out = append(out, source{s.device, func(ctx context.Context) (bootstrap.Bootstrap, error) {
			return g.readSeed(ctx, s)
		}})
	}
	return out
}

func readDocument(path string) (bootstrap.Bootstrap, error) {
	raw, err := readLimited(path)
	if errors.Is(err, fs.ErrNotExist) {
		return bootstrap.Bootstrap{}, errAbsent
	}
	if err != nil {
		return bootstrap.Bootstrap{}, err
	}
	return bootstrap.Parse(raw)
}

// readLimited reads just enough of a file for a parser to notice that it is too large.
func readLimited(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return io.ReadAll(io.LimitReader(f, bootstrap.MaxSize+1))
}

// readDevLXD reads the document from the instance's user data.
func readDevLXD(ctx context.Context, socket string) (bootstrap.Bootstrap, error) {
	if _, err := os.Stat(socket); err != nil {
		return bootstrap.Bootstrap{}, errAbsent
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	client := &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		},
		DisableKeepAlives: true,
	}}
	for _, key := range []string{"cloud-init.user-data", "user.user-data"} {
		raw, err := getDevLXD(ctx, client, "http://lxd/1.0/config/"+key)
		if errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, errAbsent) {
			continue
		}
		if err != nil {
			return bootstrap.Bootstrap{}, fmt.Errorf("%s: %w", key, err)
		}
		b, err := bootstrap.ParseUserData(raw)
		if errors.Is(err, bootstrap.ErrNotOurs) {
			continue
		}
		return b, err
	}
	return bootstrap.Bootstrap{}, errAbsent
}

func getDevLXD(ctx context.Context, client *http.Client, url string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	switch resp.StatusCode {
	case http.StatusOK:
		return io.ReadAll(io.LimitReader(resp.Body, bootstrap.MaxSize+1))
	case http.StatusNotFound:
		return nil, errAbsent
	default:
		return nil, fmt.Errorf("LXD answered %s", resp.Status)
	}
}

// findBootstrap returns the bootstrap document from the first source that has one, or else
// the saved one. It retries until it finds a document or ctx ends. If the saved document
// belongs to another node, the disk is a copy, and findBootstrap deletes all saved state.
// In a VM that is not a node, it configures the network from the meta-data.
func findBootstrap(ctx context.Context, s *state, from []source, nics *network, log *slog.Logger) (bootstrap.Bootstrap, error) {
	out := outage{log: log, what: "search for the bootstrap document"}
	configured := false
	for wait := newBackoff(); ; {
		saved, have, err := s.bootstrap()
		if err != nil {
			return bootstrap.Bootstrap{}, err
		}
		b, name, err := ask(ctx, from)
		switch {
		case err == nil:
			if have && saved.NodeID != b.NodeID {
				log.Warn("this disk is a copy of another node's disk; deleting its state", "node", b.NodeID, "other", saved.NodeID)
				if err := s.forget(); err != nil {
					return bootstrap.Bootstrap{}, err
				}
			}
			if err := s.saveBootstrap(b); err != nil {
				return bootstrap.Bootstrap{}, err
			}
			log.Info("found the bootstrap document", "source", name, "bootstrap", b)
			return b, nil
		case have && ctx.Err() == nil:
			log.Info("using the saved bootstrap document", "reason", err, "bootstrap", saved)
			return saved, nil
		}
		if ctx.Err() != nil {
			return bootstrap.Bootstrap{}, ctx.Err()
		}
		if plain, ok := errors.AsType[*plainVMError](err); !ok {
			out.failed(err)
		} else if !configured {
			if err := nics.configurePlain(ctx, plain.machine); err != nil {
				return bootstrap.Bootstrap{}, fmt.Errorf("network: %w", err)
			}
			// Keep searching, but rarely: vmware-rpctool reports a failure like a missing value.
			configured, wait = true, &retry.Backoff{First: 10 * time.Second, Limit: 24 * time.Hour}
		}
		if !retry.Pause(ctx, wait.Next()) {
			return bootstrap.Bootstrap{}, ctx.Err()
		}
	}
}

// ask reads each source once, and returns the first valid document.
func ask(ctx context.Context, from []source) (bootstrap.Bootstrap, string, error) {
	var errs []error
	for _, src := range from {
		b, err := src.read(ctx)
		if err == nil {
			return b, src.name, nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", src.name, err))
	}
	return bootstrap.Bootstrap{}, "", errors.Join(errs...)
}
