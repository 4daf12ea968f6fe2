package lxdhost

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// sweep removes what a daemon left on the machine, because it was dead or failed to clean
// up. It finds everything by the daemon's directory or bridge, except links: these are
// the containers' network links, listed before the daemon was stopped.
func sweep(ctx context.Context, c Config, links []string) error {
	containers, err1 := namesIn(c.lxdDir(), "containers")
	machines, err2 := namesIn(c.lxdDir(), "virtual-machines")
	bridges, err3 := namesIn(c.lxdDir(), "networks") // also those that Pleiad has created
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	if err := stopProcesses(ctx, c.lxdDir()); err != nil {
		return err
	}
	removeCgroups(containers)
	var errs []error
	for _, name := range links {
		errs = append(errs, deleteLink(ctx, name))
	}
	if c.CreateBridge {
		bridges = append(bridges, c.Bridge)
	}
	for _, name := range bridges {
		errs = append(errs, deleteLink(ctx, name+"-mtu"), deleteLink(ctx, name+"-vx"), deleteLink(ctx, name))
	}
	if owners := slices.Concat(bridges, containers, machines); len(owners) > 0 {
		errs = append(errs, removeRules(ctx, owners...))
	}
	errs = append(errs, unmountAll(c.Dir), detachLoops(c.Dir))
	return errors.Join(errs...)
}

// stopProcesses stops the daemon, its helpers, and the containers with their monitors.
func stopProcesses(ctx context.Context, lxdDir string) error {
	processes, err := processesOf(lxdDir)
	if err != nil {
		return err
	}
	var errs []error
	for _, p := range processes {
		// The child of a monitor is the container's first process, and the whole container
		// ends with it. If only the monitor is killed, the container keeps running.
		for _, child := range p.Children() {
			errs = append(errs, child.Stop(ctx, syscall.SIGKILL, 5*time.Second))
		}
		errs = append(errs, p.Stop(ctx, syscall.SIGTERM, 2*time.Second))
	}
	return errors.Join(errs...)
}

func namesIn(lxdDir, folder string) ([]string, error) {
	entries, err := os.ReadDir(filepath.Join(lxdDir, folder))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

// removeCgroups removes the control groups of killed containers. Another LXD may have a
// running container with the same name, but the kernel never removes a group that has
// processes. Groups that remain do no harm.
func removeCgroups(containers []string) {
	for _, name := range containers {
		removeGroups("lxc.*." + name)
	}
}

// removeGroups removes the groups that match a pattern from every control group hierarchy.
func removeGroups(pattern string) {
	for _, root := range []string{"/sys/fs/cgroup/", "/sys/fs/cgroup/*/"} {
		groups, err := filepath.Glob(root + pattern)
		if err != nil {
			continue
		}
		for _, g := range groups {
			removeGroup(g)
		}
	}
}

func removeGroup(root string) {
	var dirs []string
	_ = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			dirs = append(dirs, path)
		}
		return nil
	})
	for _, d := range slices.Backward(dirs) {
		_ = syscall.Rmdir(d)
	}
}

// linksOn lists the host-side ends of the virtual links on a bridge. The link of a container
// that failed to start remains even after the container and the bridge are deleted.
func linksOn(bridge string) []string {
	ends, err := filepath.Glob("/sys/class/net/" + bridge + "/brif/veth*")
	if err != nil {
		return nil
	}
	for i := range ends {
		ends[i] = filepath.Base(ends[i])
	}
	return ends
}

// deleteLink removes a network interface. It succeeds if the interface does not exist.
func deleteLink(ctx context.Context, name string) error {
	if _, err := net.InterfaceByName(name); err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	if out, err := exec.CommandContext(ctx, "ip", "link", "delete", name).CombinedOutput(); err != nil {
		if _, gone := net.InterfaceByName(name); gone != nil {
			return nil
		}
		return fmt.Errorf("delete interface %s: %w: %s", name, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// mountsUnder lists the mount points at or below a directory in the order of mounting.
func mountsUnder(dir string) ([]string, error) {
	f, err := os.Open("/proc/self/mountinfo")
	if err != nil {
		return nil, err
	}
	defer f.Close()
	octal := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	var found []string
	scanner := bufio.NewScanner(f)
	for scanner.Scan() {
		fields := strings.Fields(scanner.Text())
		if len(fields) < 5 {
			continue
		}
		at := octal.Replace(fields[4])
		if at == dir || strings.HasPrefix(at, dir+"/") {
			found = append(found, at)
		}
	}
	return found, scanner.Err()
}

func unmountAll(dir string) error {
	// Mounts can be stacked and can propagate, so new ones may show up after each round.
	const rounds = 5
	for range rounds {
		mounts, err := mountsUnder(dir)
		if err != nil || len(mounts) == 0 {
			return err
		}
		for _, at := range slices.Backward(mounts) {
			if err := unix.Unmount(at, unix.MNT_DETACH); err != nil && !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.ENOENT) {
				return fmt.Errorf("unmount %s: %w", at, err)
			}
		}
	}
	return fmt.Errorf("mounts below %s keep reappearing", dir)
}

// detachLoops detaches the loop devices whose files are in the directory.
func detachLoops(dir string) error {
	backing, err := filepath.Glob("/sys/block/loop*/loop/backing_file")
	if err != nil {
		return err
	}
	for _, b := range backing {
		data, err := os.ReadFile(b)
		if err != nil || !strings.HasPrefix(string(data), dir+"/") {
			continue
		}
		device := filepath.Join("/dev", strings.Split(b, "/")[3])
		f, err := os.Open(device)
		if err != nil {
			return err
		}
		_, err = unix.IoctlRetInt(int(f.Fd()), unix.LOOP_CLR_FD)
		f.Close()
		if err != nil && !errors.Is(err, unix.ENXIO) {
			return fmt.Errorf("detach %s: %w", device, err)
		}
	}
	return nil
}
