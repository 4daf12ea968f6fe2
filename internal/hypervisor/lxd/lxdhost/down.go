package lxdhost

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// Down removes the daemon of a directory and everything it created: instances, bridge,
// firewall rules, mounts, loop device, processes and files. It reports to progress, which may
// be nil. Down first asks the daemon to clean up, because LXD knows best how to undo its work,
// and then removes any leftovers itself. It succeeds if the directory does not exist.
func Down(ctx context.Context, dir string, progress func(string)) error {
	if progress == nil {
		progress = func(string) {}
	}
	dir = filepath.Clean(dir)
	st, err := readState(dir)
	if errors.Is(err, os.ErrNotExist) {
		if _, err := os.Stat(filepath.Join(dir, "lxd")); errors.Is(err, os.ErrNotExist) {
			return nil
		}
		return fmt.Errorf("%s has no state file, so it may not be ours", dir)
	}
	if err != nil {
		return err
	}
	if st.Config.Dir != dir {
		return fmt.Errorf("%s has the state of %s: it was moved", dir, st.Config.Dir)
	}
	var links []string
	if st.Config.CreateBridge {
		links = linksOn(st.Config.Bridge)
	}
	if st.Daemon.Alive() {
		client := lxdapi.Unix(st.Config.socket())
		defer client.Close()
		links = append(links, containerLinks(ctx, client)...)
		if err := cleanUp(ctx, client, st.Config, progress); err != nil {
			progress(fmt.Sprintf("%s could not remove everything, removing the rest without it: %v", st.Config.Kind.Title(), err))
		}
		progress("stopping " + st.Config.Kind.Title() + " in " + dir)
		if err := st.Daemon.Stop(ctx, syscall.SIGTERM, 20*time.Second); err != nil {
			return err
		}
	}
	if err := sweep(ctx, st.Config, links); err != nil {
		return err
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return restoreMachine(ctx, dir, progress)
}

func listInstances(ctx context.Context, client *lxdapi.Client) ([]lxdapi.Instance, error) {
	return lxdapi.List[lxdapi.Instance](ctx, client, lxdapi.Path("instances"))
}

// cleanUp asks the daemon to remove its instances and its network.
func cleanUp(ctx context.Context, client *lxdapi.Client, c Config, progress func(string)) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	instances, err := listInstances(ctx, client)
	if err != nil {
		return fmt.Errorf("list instances: %w", err)
	}
	if len(instances) > 0 {
		progress(fmt.Sprintf("removing %d instances", len(instances)))
	}
	const parallel = 4
	var wg sync.WaitGroup
	slots := make(chan struct{}, parallel)
	errs := make([]error, len(instances))
	for i, inst := range instances {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			errs[i] = deleteInstance(ctx, client, inst)
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if !c.CreateBridge {
		return nil
	}
	// LXD does not delete a network that a profile uses.
	if err := setProfileDevices(ctx, client, lxdapi.Devices{}); err != nil {
		return err
	}
	if _, err := client.Do(ctx, http.MethodDelete, lxdapi.Path("networks", c.Bridge), nil); err != nil {
		return fmt.Errorf("delete network %s: %w", c.Bridge, err)
	}
	return nil
}

// containerLinks asks the daemon for the host-side interfaces of its containers. There is no
// other way to identify them on another daemon's bridge.
func containerLinks(ctx context.Context, client *lxdapi.Client) []string {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	instances, err := listInstances(ctx, client)
	if err != nil {
		return nil // cleanUp reports the error
	}
	var links []string
	for _, inst := range instances {
		for key, value := range inst.Config {
			if strings.HasPrefix(key, "volatile.") && strings.HasSuffix(key, ".host_name") && strings.HasPrefix(value, "veth") {
				links = append(links, value)
			}
		}
	}
	return links
}

func deleteInstance(ctx context.Context, client *lxdapi.Client, inst lxdapi.Instance) error {
	path := lxdapi.Path("instances", inst.Name)
	if inst.StatusCode != lxdapi.Stopped {
		if _, err := client.Do(ctx, http.MethodPut, path+"/state", lxdapi.StateChange{Action: "stop", Force: true, Timeout: -1}); err != nil {
			return fmt.Errorf("stop %s: %w", inst.Name, err)
		}
	}
	if _, err := client.Do(ctx, http.MethodDelete, path, nil); err != nil {
		return fmt.Errorf("delete %s: %w", inst.Name, err)
	}
	return nil
}
