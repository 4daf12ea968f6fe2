package kit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
)

// connection provides the API client for the target, and probes other servers.
type connection struct {
	progress *ProgressDisplay
	config   *ContextFile
	log      *commandLog
	version  string         // for the User-Agent header
	Client   *client.Client // nil until first used
}

var ErrNoTarget = errors.New("no target is set; set one with \"pleiad target set URL\", or set up a new server with \"pleiad setup\"")

// API returns the client for the target.
func (cn *connection) API() (*client.Client, error) {
	if cn.Client != nil {
		return cn.Client, nil
	}
	c, err := cn.config.Load()
	if err != nil {
		return nil, err
	}
	if c.Target == "" {
		return nil, ErrNoTarget
	}
	cn.Client, err = cn.NewClient(*c)
	return cn.Client, err
}

// NewClient returns a client for the server in a context.
func (cn *connection) NewClient(c Config) (*client.Client, error) {
	options := c.Options("pleiad-cli/" + cn.version)
	options.Refreshed, options.CAChanged = cn.keep, cn.keepCAs
	options.Waiting = cn.progress.showWait
	return client.New(options)
}

// keepCAs saves the CAs that the server announces during a rotation.
func (cn *connection) keepCAs(current, next string) {
	err := cn.config.Remember(func(c *Config) {
		if current == c.Fingerprint || current == c.NextFingerprint { // otherwise the environment has overridden the CA
			c.Fingerprint, c.NextFingerprint = current, next
		}
	})
	if err != nil {
		cn.log.Logger().Warn("cannot save the server's next CA", "error", err)
	}
}

// keep saves a renewed token. If that fails, the next command renews it again.
func (cn *connection) keep(t types.Token) {
	cn.config.Loaded.Token = t.AccessToken
	err := cn.config.Remember(func(c *Config) {
		if c.RefreshToken == t.RefreshToken { // otherwise the user has logged out in the meantime
			c.Token = t.AccessToken
		}
	})
	if err != nil {
		cn.log.Logger().Warn("cannot save the renewed token", "error", err)
	}
}

func (cn *connection) Close() {
	if cn.Client != nil {
		cn.Client.Close()
	}
}

// CheckToken checks that the server accepts the token.
func (cn *connection) CheckToken(ctx context.Context, c Config) error {
	if c.Target == "" {
		return ErrNoTarget
	}
	api, err := cn.NewClient(c)
	if err != nil {
		return err
	}
	defer api.Close()
	if _, err := api.System.Version(ctx); err != nil {
		return fmt.Errorf("log in: %w", err)
	}
	return nil
}

// CheckSameInstallation checks that another server belongs to the same installation as the
// target: it must show the same CA. Servers that this machine trusts need no check.
func (cn *connection) CheckSameInstallation(ctx context.Context, target, other, pin string) error {
	if pin == "" {
		api, err := cn.NewClient(Config{Login: serverlogin.Login{Target: other}})
		if err != nil {
			return err
		}
		defer api.Close()
		return api.System.Available(ctx)
	}
	shown, err := client.FetchCertificate(ctx, other)
	if err != nil {
		return err
	}
	if shown.Fingerprint != pin {
		return fmt.Errorf("the servers at %s and %s have different CAs, so they do not belong to the same installation; the target was not changed\n  %s: %s\n  %s: %s",
			other, target, other, shown.Fingerprint, target, pin)
	}
	return nil
}

// probeTimeout is how long another server may take to show its certificate.
const probeTimeout = 3 * time.Second

// DiscoverServers returns the URLs of the installation's other servers that can be
// reached from here. The target works without them, so errors are only logged.
func (cn *connection) DiscoverServers(ctx context.Context, c Config) []string {
	if c.Fingerprint == "" {
		return c.Others // without a pinned CA we cannot check that a server belongs to the installation
	}
	api, err := cn.NewClient(c)
	if err != nil {
		return c.Others
	}
	defer api.Close()
	all, err := api.Replicas.List(ctx)
	if err != nil {
		cn.log.Logger().Warn("cannot list the other servers", "error", err)
		return c.Others
	}
	all = slices.DeleteFunc(all, func(r types.Replica) bool { return r.State != types.ReplicaReady })
	others := slices.Clone(c.Others)
	for _, r := range all {
		if len(all) == 1 || slices.ContainsFunc(r.Endpoints, func(u string) bool { return slices.Contains(c.Servers(), u) }) {
			continue
		}
		for _, u := range r.Endpoints {
			ctx, cancel := context.WithTimeout(ctx, probeTimeout)
			shown, err := client.FetchCertificate(ctx, u)
			cancel()
			if err == nil && shown.Fingerprint == c.Fingerprint && len(others) < MaxTargets-1 {
				others = append(others, u)
				break // one URL for each server is enough
			}
		}
	}
	return others
}
