package clustercmd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/url"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
)

const (
	// program is the name under which kubectl finds this program on the PATH.
	program          = "pleiad"
	pluginAPIVersion = "client.authentication.k8s.io/v1"
	// renewBefore keeps a credential from expiring on its way to the cluster.
	renewBefore = 30 * time.Second
)

// BreakGlass holds the flags that ask for emergency access.
type BreakGlass struct {
	reason string
	ttl    time.Duration
}

func (b *BreakGlass) addFlags(c *cobra.Command) {
	c.Flags().StringVar(&b.reason, "break-glass", "", "get an emergency credential with full access, and record `REASON` in the audit log (owners only)")
	c.Flags().DurationVar(&b.ttl, "ttl", 0, "lifetime of the emergency credential, at most 8h (default: 1h)")
}

// credential returns the user's ordinary credential, unless the flags ask for emergency access.
func (b *BreakGlass) credential(ctx context.Context, api *client.Client, id string) (*types.ClusterCredential, error) {
	switch {
	case b.reason != "":
		return api.Clusters.BreakGlass(ctx, id, types.BreakGlassSpec{Reason: b.reason, TTLSeconds: int64(b.ttl.Seconds())})
	case b.ttl != 0:
		return nil, kit.Usagef("--ttl needs --break-glass")
	}
	return api.Clusters.Credential(ctx, id)
}

// pluginUser returns a kubeconfig's user that runs clusterCredential with the loaded context file.
func pluginUser(cf *kit.ContextFile, command, id string) (map[string]any, error) {
	path, err := filepath.Abs(cf.Path)
	return map[string]any{"exec": map[string]any{
		"apiVersion":      pluginAPIVersion,
		"command":         command,
		"installHint":     fmt.Sprintf("Install the %s command line from %s, and put it on your PATH.", program, cf.Loaded.Target),
		"args":            []string{"cluster", "credential", cf.Loaded.Target, id},
		"env":             []map[string]string{{"name": "PLEIAD_CONFIG", "value": path}},
		"interactiveMode": "Never",
	}}, err
}

// execStatus is the status of Kubernetes' ExecCredential.
type execStatus struct {
	Token       string    `json:"token,omitempty"`
	Certificate string    `json:"clientCertificateData,omitempty"`
	Key         string    `json:"clientKeyData,omitempty"`
	Renew       time.Time `json:"expirationTimestamp"`
}

func execStatusOf(c *types.ClusterCredential) execStatus {
	return execStatus{c.Token, c.Certificate, c.Key, time.UnixMilli(c.ExpiresTime).Add(-renewBefore).UTC()}
}

// clusterCredential returns kubectl's credential plugin.
func clusterCredential(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "credential TARGET ID", Short: "Print a credential for kubectl", Args: kit.Args(2, 2), Hidden: true,
		Example: "  pleiad cluster credential https://pleiad.example.com:9443 ID",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			target, id := args[0], args[1]
			if c := s.Config.Loaded; !slices.Contains(c.Servers(), target) {
				return fmt.Errorf("this kubeconfig is for %s, but the target is %s; use \"pleiad target set %[1]s\", or get a new kubeconfig", target, c.Target)
			}
			cache := cacheFor(s, id)
			status, ok := cache.load()
			if !ok {
				credential, err := api.Clusters.Credential(ctx, id)
				if err != nil {
					return err
				}
				cache.save(credential)
				status = execStatusOf(credential)
			}
			return json.NewEncoder(s.Out.W).Encode(map[string]any{"apiVersion": pluginAPIVersion, "kind": "ExecCredential", "status": status})
		}),
	}
}

// credentialCache keeps the credential for one cluster between runs of kubectl.
type credentialCache struct {
	path string
	// login is a hash that changes when the user logs out or another one logs in.
	login string
	log   *slog.Logger
}

type cachedCredential struct {
	Login string `json:"login"`
	execStatus
}

func cacheFor(s *kit.Session, id string) credentialCache {
	c := s.Config.Loaded
	return credentialCache{
		path:  filepath.Join(s.Config.CredentialDir(), url.PathEscape(id)+".json"),
		login: fmt.Sprintf("%x", sha256.Sum256([]byte(c.Target+" "+cmp.Or(c.RefreshToken, c.Token)))),
		log:   s.Log.Logger(),
	}
}

func (c credentialCache) load() (status execStatus, ok bool) {
	var cached cachedCredential
	content, err := privatefile.Read(c.path)
	ok = err == nil && json.Unmarshal(content, &cached) == nil && cached.Login == c.login && time.Now().Before(cached.Renew)
	return cached.execStatus, ok
}

// save only logs errors, so that kubectl works with a read-only home directory.
func (c credentialCache) save(credential *types.ClusterCredential) {
	content, err := json.Marshal(cachedCredential{c.login, execStatusOf(credential)})
	if err == nil {
		err = privatefile.Write(c.path, content)
	}
	if err != nil {
		c.log.Warn("cannot cache the credential", "error", err)
	}
}
