package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/auth/kubeconfig"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
)

// lockTimeout is how long another program may hold the lock of a kubeconfig.
const lockTimeout = 5 * time.Second

// MergeIntoFile adds a cluster's kubeconfig to the one in a file, which need not exist.
func MergeIntoFile(ctx context.Context, s *kit.Session, api *client.Client, file string, cluster *types.Cluster, content []byte) error {
	added, err := kubeconfig.Parse("the new kubeconfig", content)
	if err != nil {
		return err
	}
	unlock, err := LockKubeconfig(ctx, file)
	if err != nil {
		return err
	}
	defer unlock()
	into, err := ReadKubeconfig(file)
	if err != nil {
		return err
	}
	namer := contextNamer{api: api, cluster: cluster, servers: s.Config.Loaded.Servers(), files: append(kubeconfigsBeside(s, file), into)}
	namer.wanted, _ = added.Destination(added.Current())
	name, err := namer.choose(ctx, added.Current())
	if err != nil {
		return err
	}
	if err := into.Merge(added, name); err != nil {
		return err
	}
	merged, err := into.Bytes()
	if err != nil {
		return err
	}
	hasSecret := namer.wanted.PluginArgs == nil
	if err := privatefile.Edit(file, merged, hasSecret); err != nil {
		return err
	}
	if name != added.Current() {
		fmt.Fprintf(s.Env.Stderr, "The context is named %s, because %s can belong to another cluster.\n", name, added.Current())
	}
	return nil
}

func ReadKubeconfig(file string) (*kubeconfig.File, error) {
	content, err := privatefile.Read(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return kubeconfig.Parse(file, content)
}

// kubeconfigsBeside returns the files that kubectl reads together with one. An entry hides those of
// the same name in later files.
func kubeconfigsBeside(s *kit.Session, file string) (others []*kubeconfig.File) {
	listed := filepath.SplitList(s.Env.Getenv("KUBECONFIG"))
	if !slices.Contains(listed, file) {
		return nil
	}
	for _, path := range listed {
		if other, err := ReadKubeconfig(path); err == nil && path != file { // kubectl reports broken ones
			others = append(others, other)
		}
	}
	return others
}

// contextNamer finds a name for a cluster's entries that takes no other cluster's.
type contextNamer struct {
	api     *client.Client
	cluster *types.Cluster
	wanted  kubeconfig.Destination
	servers []string // of this installation
	files   []*kubeconfig.File
}

// choose returns the name that the cluster already has in the files, or else the shortest free one.
func (n contextNamer) choose(ctx context.Context, plain string) (string, error) {
	names := []string{plain, plain + "." + n.cluster.ID}
	if project, err := n.api.Projects.Get(ctx, n.cluster.ProjectID); err == nil { // a role on one cluster does not show its project
		names = slices.Insert(names, 1, plain+"."+project.Name)
	}
	for _, name := range names {
		if found := n.destinations(name); len(found) > 0 && n.isWanted(found[len(found)-1]) {
			return name, nil
		}
	}
	for _, name := range names {
		if !slices.ContainsFunc(n.destinations(name), func(d kubeconfig.Destination) bool { return !n.isDeleted(ctx, d) }) {
			return name, nil
		}
	}
	return "", fmt.Errorf("the kubeconfig has entries named %s for another cluster; remove them, or use --file", names[len(names)-1])
}

func (n contextNamer) destinations(name string) (found []kubeconfig.Destination) {
	for _, f := range n.files {
		if d, ok := f.Destination(name); ok {
			found = append(found, d)
		}
	}
	return found
}

func (n contextNamer) isWanted(d kubeconfig.Destination) bool {
	if _, id, ok := pluginCluster(d.PluginArgs); ok {
		return id == n.cluster.ID
	}
	return d.CA == n.wanted.CA || d.Server == n.wanted.Server
}

// isDeleted reports whether this installation says that the cluster no longer exists.
func (n contextNamer) isDeleted(ctx context.Context, d kubeconfig.Destination) bool {
	target, id, ok := pluginCluster(d.PluginArgs)
	if !ok || !slices.Contains(n.servers, target) {
		return false
	}
	_, err := n.api.Clusters.Get(ctx, id)
	return nouns.IsNotFound(err)
}

// pluginCluster reads the arguments that pluginUser writes.
func pluginCluster(args []string) (target, id string, ok bool) {
	if len(args) != 4 || args[0] != "cluster" || args[1] != "credential" {
		return "", "", false
	}
	return args[2], args[3], true
}

// LockKubeconfig takes the lock that kubectl takes on all systems: a file next to the kubeconfig.
func LockKubeconfig(ctx context.Context, file string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for lock := file + ".lock"; ; {
		f, err := os.OpenFile(lock, os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			_ = f.Close() // it is empty
			return func() { _ = os.Remove(lock) }, nil
		}
		if !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return nil, fmt.Errorf("another program is changing %s; if none is running, delete %s", file, lock)
		}
	}
}
