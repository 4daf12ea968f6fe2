package endpoint

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// stateFile has a target's plan.TargetState. systemd removes it when the service ends.
const stateFile = "/run/pleiad-endpoint/state.json"

const (
	lookEvery  = 500 * time.Millisecond
	askEvery   = time.Second
	askTimeout = 2 * time.Second
	// reloadEvery puts back rules that somebody has flushed.
	reloadEvery = 30 * time.Second
	loadTimeout = 30 * time.Second
)

// Node is a node whose files are below Root.
type Node struct {
	Root string
	Log  *slog.Logger
}

func (n Node) read(name string, into any) error {
	data, err := os.ReadFile(filepath.Join(n.Root, name))
	if err != nil {
		return err
	}

	return json.Unmarshal(data, into)
}

// State returns nil unless the node is a target whose service runs.
func (n Node) State() *plan.TargetState {
	var state plan.TargetState
	if n.read(stateFile, &state) != nil {
		return nil
	}

	return &state
}

// Serve runs until ctx ends or something fails. It leaves its rules in place.
func (n Node) Serve(ctx context.Context) error {
	var e plan.Endpoint
	if err := n.read(plan.EndpointFile, &e); err != nil {
		return err
	}

	ctx, stop := context.WithCancelCause(ctx)
	var parts sync.WaitGroup
	run := func(part func() error) { parts.Go(func() { stop(part()) }) }

	run(func() error { return n.follow(ctx) })
	if slices.Contains(e.Targets, e.Own) {
		t := &target{now: time.Now}
		run(func() error { return n.watch(ctx, t) })
		run(func() error { return answerChecks(ctx, t) })
	}
	parts.Wait()

	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return err
	}

	return nil
}

// answerChecks listens on all addresses, because some load balancers send their checks to their own.
func answerChecks(ctx context.Context, t *target) error {
	server := &http.Server{
		Addr: fmt.Sprint("0.0.0.0:", model.TargetCheckPort), Handler: t,
		ReadTimeout: askTimeout, WriteTimeout: askTimeout, IdleTimeout: 5 * askEvery, MaxHeaderBytes: 8 << 10,
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })() // the listener is gone either way

	return server.ListenAndServe()
}

// watch tells a target whether the node has the inner endpoint, and writes its state.
func (n Node) watch(ctx context.Context, t *target) error {
	var written *plan.TargetState
	for ok := true; ok; ok = retry.Pause(ctx, lookEvery) {
		addresses, err := net.InterfaceAddrs()
		if err != nil {
			return err
		}
		t.setServing(slices.ContainsFunc(addresses, func(a net.Addr) bool { return a.String() == model.InnerEndpoint.String()+"/32" }))

		state := t.state()
		if written != nil && *written == state {
			continue
		}

		data, err := json.Marshal(state)
		if err != nil {
			return err
		}
		if err := atomicfile.Write(filepath.Join(n.Root, stateFile), data, 0o644); err != nil {
			return err
		}
		written = &state
	}

	return nil
}

// follow keeps the node's rules pointing to a target that serves.
func (n Node) follow(ctx context.Context) error {
	client := &http.Client{Timeout: askTimeout, Transport: new(http.Transport)} // without a proxy
	defer client.CloseIdleConnections()

	var c chooser
	var loaded string
	var loadedAt time.Time
	for ok := true; ok; ok = retry.Pause(ctx, askEvery) {
		var e plan.Endpoint
		if err := n.read(plan.EndpointFile, &e); err != nil {
			return err
		}

		before := c.chosen
		c.update(e.Own, e.Targets, func(a netip.Addr) answer { return ask(ctx, client, a) })
		if c.chosen != before {
			n.Log.Info("another node serves", "address", c.chosen)
		}

		wanted := rules(e.Own, c.chosen, n.innerPorts())
		if wanted == loaded && time.Since(loadedAt) < reloadEvery {
			continue
		}
		if err := load(ctx, wanted); err != nil {
			return err
		}
		loaded, loadedAt = wanted, time.Now()
	}

	return nil
}

func ask(ctx context.Context, client *http.Client, target netip.Addr) answer {
	url := "http://" + netip.AddrPortFrom(target, model.TargetCheckPort).String() + peerPath
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return silent
	}

	response, err := client.Do(request)
	if err != nil {
		return silent
	}
	defer func() { _ = response.Body.Close() }() // it is empty

	if response.StatusCode != http.StatusOK {
		return refuses
	}

	return serves
}

// innerPorts looks only on a node that serves. The kernel lists the listeners first, so it need not read all connections.
func (n Node) innerPorts() []string {
	if state := n.State(); state == nil || !state.Serves {
		return nil
	}

	var sockets strings.Builder
	for _, name := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		if file, err := os.Open(name); err == nil { // a kernel may have no IPv6
			_, _ = io.CopyN(&sockets, file, 32<<10) // a shorter file is whole
			_ = file.Close()
			sockets.WriteString("\n")
		}
	}

	return innerPorts(sockets.String())
}

func load(ctx context.Context, rules string) error {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()

	nft := exec.CommandContext(ctx, "nft", "--file", "-")
	nft.Stdin = strings.NewReader(rules)
	if out, err := nft.CombinedOutput(); err != nil {
		return fmt.Errorf("load the rules: %w: %s", err, out)
	}

	return nil
}
