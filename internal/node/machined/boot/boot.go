// Package boot runs a node's root file system on an operator's own machine. The node has its own mounts,
// processes, host name and control groups. It shares the machine's network and devices.
//
// The namespaces keep the node's files and services apart from the machine's, so that the node can be
// removed again. They are no protection: root in the node is root on the machine.
package boot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/google/uuid"
	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// rootVariable makes a program that calls Continue the first process of a node.
const rootVariable = "PLEIAD_NODE_ROOT"

// Start runs this program again in new namespaces, where it must call Continue. root must be a mount point.
//
// The node boots when the returned file is closed, or this process ends. With control groups v2, its
// systemd can only use controllers after all other processes have left its group.
func Start(ctx context.Context, root string) (first *exec.Cmd, hold io.Closer, err error) {
	first = exec.CommandContext(context.WithoutCancel(ctx), "/proc/self/exe")
	first.Env, first.Stdout, first.Stderr = []string{rootVariable + "=" + root}, os.Stdout, os.Stderr
	first.SysProcAttr = &syscall.SysProcAttr{
		Setsid: true, Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWPID | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC | unix.CLONE_NEWCGROUP,
	}
	if hold, err = first.StdinPipe(); err != nil {
		return nil, nil, err
	}
	return first, hold, first.Start()
}

// Continue replaces a process that Start has made with the node's /sbin/init. In any other, it does nothing.
func Continue() {
	root := os.Getenv(rootVariable)
	if root == "" || os.Getpid() != 1 {
		return
	}
	_, err := io.Copy(io.Discard, os.Stdin)
	if err == nil {
		err = enter(root)
	}
	if err == nil {
		err = unix.Exec("/sbin/init", []string{"/sbin/init"}, []string{"container=pleiad-machine"})
	}
	fmt.Fprintln(os.Stderr, "cannot boot the node:", err)
	os.Exit(1)
}

// mount is a call of mount(2). Its target is relative to the node's root.
type mount struct {
	source, target, kind string
	flags                uintptr
	options              string
}

const (
	plain     = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC
	bootID    = "run/boot-id"
	cgroupDir = "/sys/fs/cgroup"
)

// enter makes root the root directory, with all that systemd expects from the manager of a container.
func enter(root string) error {
	mounts, err := mountsOfNode()
	if err != nil {
		return err
	}
	// Disks that the machine mounts later still arrive, but nothing goes back.
	if err := errors.Join(unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""), os.Chdir(root)); err != nil {
		return err
	}
	for _, m := range mounts {
		if _, err := os.Stat(m.target); err != nil {
			_ = os.MkdirAll(m.target, 0o755) // mount reports that it is missing
		}
		if err := unix.Mount(m.source, m.target, m.kind, m.flags, m.options); err != nil {
			return fmt.Errorf("mount /%s: %w", m.target, err)
		}
	}
	// Pleiad and Kubernetes recognize a restart of the node by its boot id.
	if err := os.WriteFile(bootID, []byte(uuid.NewString()+"\n"), 0o444); err != nil {
		return err
	}
	if err := unix.Mount(bootID, "proc/sys/kernel/random/boot_id", "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("set the boot id: %w", err)
	}
	if err := unix.PivotRoot(".", "."); err != nil {
		return fmt.Errorf("change the root directory: %w", err)
	}
	// The kubelet needs shared mounts.
	return errors.Join(unix.Unmount(".", unix.MNT_DETACH), os.Chdir("/"), unix.Mount("", "/", "", unix.MS_REC|unix.MS_SHARED, ""))
}

func mountsOfNode() ([]mount, error) {
	mounts := []mount{
		{source: "proc", target: "proc", kind: "proc", flags: plain},
		{source: "sysfs", target: "sys", kind: "sysfs", flags: plain},
		{source: "tmpfs", target: "run", kind: "tmpfs", flags: unix.MS_NOSUID | unix.MS_NODEV, options: "mode=755"},
		{source: "/dev", target: "dev", flags: unix.MS_BIND | unix.MS_REC},
		{source: "tmpfs", target: "dev/shm", kind: "tmpfs", flags: unix.MS_NOSUID | unix.MS_NODEV},
	}
	if _, err := os.Stat("/dev/console"); err == nil {
		mounts = append(mounts, mount{source: os.DevNull, target: "dev/console", flags: unix.MS_BIND})
	}
	if _, err := os.Stat("/lib/modules"); err == nil {
		mounts = append(mounts, mount{source: "/lib/modules", target: "usr/lib/modules", flags: unix.MS_BIND})
	}
	machines, err := mountinfo.GetMounts(mountinfo.PrefixFilter(cgroupDir))
	return append(mounts, controlGroups(machines)...), err
}

// controlGroups returns the machine's hierarchies, of either version. A new mount shows only the node's part.
func controlGroups(machines []*mountinfo.Info) (mounts []mount) {
	for _, m := range machines {
		own := mount{source: m.FSType, target: m.Mountpoint[1:], kind: m.FSType, flags: plain}
		switch {
		case m.FSType == "tmpfs" && m.Mountpoint == cgroupDir:
			own.options = "mode=755"
		case m.FSType == "cgroup" && filepath.Dir(m.Mountpoint) == cgroupDir:
			own.options = hierarchy(m.VFSOptions)
		case m.FSType != "cgroup2":
			continue
		}
		mounts = append(mounts, own)
	}
	return mounts
}

// hierarchy returns those options of a mount of control groups v1 that select its hierarchy.
func hierarchy(options string) string {
	var selecting []string
	for option := range strings.SplitSeq(options, ",") {
		if option != "ro" && option != "clone_children" && !strings.HasPrefix(option, "release_agent=") {
			selecting = append(selecting, option)
		}
	}
	return strings.Join(selecting, ",")
}
