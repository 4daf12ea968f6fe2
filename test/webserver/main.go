// Command webserver is a Pleiad server for developing and testing the web page. Its hosts and
// nodes are simulated; the store, the controller, the API and the OpenID provider are real.
//
// When it is ready, it prints one line of JSON with its address and its users. It keeps no data.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/machine"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/internal/server/manual"
)

var (
	listen      = flag.String("listen", "127.0.0.1:0", "`ADDRESS` to serve HTTPS on")
	page        = flag.String("page", "web/dist", "`DIRECTORY` of the built page; it is read for each request")
	ownMachines = flag.Bool("machines", false, "let two simulated machines join")
	demo        = flag.Bool("demo", false, "add some clusters, VMs, disks, an orphan and a day of usage")
	empty       = flag.Bool("empty", false, "start a new installation, without users, hosts or images")
	clusters    = flag.Int("clusters", 0, "`NUMBER` of further clusters with ten nodes each, in acme/web")
	step        = flag.Duration("step", 20*time.Millisecond, "`TIME` that a node takes for each step")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "webserver:", err)
		os.Exit(1)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	dir, err := os.MkdirTemp("", "pleiad-webserver-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	sso, err := idptest.NewOIDC("")
	if err != nil {
		return err
	}
	defer sso.Close()
	sso.SetGroups("developers")
	providers := filepath.Join(dir, "providers.yaml")
	if err := os.WriteFile(providers, []byte(sso.Config), 0o600); err != nil {
		return err
	}
	if *empty {
		providers = ""
	}
	w := newWorld()
	defer w.fleet.Close()
	connectors := hypervisor.Connectors{"sim": connector{w.fleet}}
	if *ownMachines {
		connectors[model.MachineDriver] = &machine.Connector{}
	}

	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		return server.Run(ctx, server.Options{
			DataDir: dir, Listen: *listen, Advertise: []string{"127.0.0.1"}, UnsafeNoFsync: true, DrainTimeout: time.Second,
			Kinds: kind.NewRegistry(kubernetes.Kind{}), Connectors: connectors,
			IdentityProviders: providers, Page: os.DirFS(*page), Manual: manual.New(os.DirFS(*page)), Version: "dev",
			Logger:  slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})),
			Started: func(c *control.Controller) { w.Controller, c.NodeAccess.Call = c, w.answer },
			Ready:   func(address, _ string) { g.Go(func() error { return announce(ctx, g, w, dir, address) }) },
		})
	})
	return g.Wait()
}

// announce fills the server, and then says how to use it.
func announce(ctx context.Context, g *errgroup.Group, w *world, dir, address string) error {
	token, err := os.ReadFile(filepath.Join(dir, "admin.token"))
	if err != nil {
		return err
	}
	roles := map[string]any{}
	greeting := map[string]any{"url": "https://" + address, "token": strings.TrimSpace(string(token)), "password": idptest.Password, "users": roles}
	if *empty {
		link, err := w.Accounts.NewSetupLink(ctx)
		if err != nil {
			return err
		}
		greeting["setupLink"] = "https://" + address + "/setup#" + link.Token
	} else {
		if err := fill(ctx, w); err != nil {
			return err
		}
		for _, u := range users {
			roles[u.name] = u.role
		}
		greeting["oidc"] = map[string]string{"provider": "sso", "username": "ada@example.com"}
	}
	if *ownMachines {
		if err := runMachines(ctx, g, w, dir, "https://"+address); err != nil {
			return err
		}
	}
	w.filled.Store(true)
	if err := offerSpares(w, dir, greeting); err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(greeting)
}
