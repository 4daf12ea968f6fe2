package host

import (
	"context"
	"flag"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

var keep = flag.Duration("keep", 0, "how long the machine of a failed test keeps running, for a look at it")

const (
	// user may use sudo.
	user = "operator1"
	// patience bounds a command, and the wait for one to succeed. Emulation is 10 to 20 times slower than hardware.
	patience = 20 * time.Minute
	// slowClock makes the machine's time pass about four times slower, so that programs keep their deadlines, and periodic
	// checks leave room for other work. The kernel takes the processor's counter for one of 10 GHz, and has no other clock.
	slowClock  = "tsc_early_khz=10000000 tsc=reliable pmtmr=0 hpet=disable"
	mountFiles = "mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 files /mnt"
)

// machine is an emulated Debian 13 that can reach nothing. It sees the files of a directory in /mnt.
type machine struct {
	t *testing.T
	// ssh is the command that runs its last argument there as root.
	ssh []string
}

// boot starts a new machine with a daemon, incus or lxd, that has not been set up.
func boot(t *testing.T, daemon string) *machine {
	t.Helper()
	system := filepath.Join(env(t, "PLEIAD_HOST_DISKS"), daemon)
	if out, err := exec.CommandContext(t.Context(), "./disk.sh", system, daemon).CombinedOutput(); err != nil {
		t.Fatalf("install Debian: %v\n%s", err, out)
	}

	address, err := porttest.Reserve("127.0.0.1")
	check(t, err)
	_, port, err := net.SplitHostPort(address)
	check(t, err)

	dir := t.TempDir()
	hostKey, err := os.ReadFile(system + "/ssh_host_ed25519_key.pub")
	check(t, err)
	check(t, os.WriteFile(dir+"/known_hosts", append([]byte("* "), hostKey...), 0o600))
	m := &machine{t: t, ssh: []string{
		"ssh", "-F", "none", "-i", system + "/key", "-p", port, "-o", "UserKnownHostsFile=" + dir + "/known_hosts",
		"-o", "BatchMode=yes", "-o", "ConnectTimeout=60", "-o", "ServerAliveInterval=60", "root@127.0.0.1",
	}}

	m.emulate(system, address, dir+"/console")
	m.await("systemctl is-system-running --wait")
	m.expect("cat /etc/debian_version /sys/module/apparmor/parameters/enabled; stat -fc %T /sys/fs/cgroup", `\A13\..*\nY\ncgroup2fs\n`)
	m.run(mountFiles)

	return m
}

// emulate runs QEMU until the test ends, with the machine's SSH port at an address. It discards all changes of the disk.
func (m *machine) emulate(system, address, console string) {
	t := m.t
	qemu := exec.CommandContext(context.Background(), "qemu-system-x86_64", "-nodefaults", "-display", "none",
		"-machine", "q35", "-accel", "tcg,thread=multi,tb-size=2048", "-cpu", "Nehalem", "-smp", "2", "-m", "8G",
		"-kernel", system+"/vmlinuz", "-initrd", system+"/initrd",
		"-append", "root=/dev/vda rw console=ttyS0 quiet mitigations=off norandmaps init_on_alloc=0 "+slowClock,
		"-drive", "if=virtio,format=raw,snapshot=on,file="+system+"/disk.raw",
		"-virtfs", "local,mount_tag=files,security_model=none,readonly=on,path="+env(t, "PLEIAD_HOST_FILES"),
		"-nic", "user,model=virtio-net-pci,restrict=on,hostfwd=tcp:"+address+"-:22",
		"-device", "virtio-rng-pci", "-serial", "file:"+console)
	qemu.Stderr = t.Output()
	qemu.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(t, qemu.Start())

	t.Cleanup(func() {
		var grace time.Duration
		if t.Failed() {
			m.explain(console)
			grace = *keep
		}

		killer := time.AfterFunc(grace, func() { _ = qemu.Process.Kill() }) // it may have ended
		defer killer.Stop()
		_ = qemu.Wait() // it was killed or powered off
	})
}

// explain logs what may have made a test fail.
func (m *machine) explain(console string) {
	screen, _ := os.ReadFile(console) // QEMU has said why there is none
	m.t.Logf("the console:\n%s", screen[max(len(screen)-4000, 0):])

	journal, _ := m.try("journalctl --lines 40 --priority warning; journalctl --lines 20 --grep apparmor=.DENIED") // it is in the output
	m.t.Logf("the journal:\n%s", journal)

	if *keep > 0 {
		m.t.Logf("the machine runs until you power it off; to look at it, run: %s", strings.Join(m.ssh, " "))
	}
}

// reboot returns once the machine has shut down and started again.
func (m *machine) reboot() {
	m.t.Helper()
	const id = "/proc/sys/kernel/random/boot_id"
	before := strings.TrimSpace(m.run("cat " + id))

	m.run("systemd-run --quiet --on-active 1 --timer-property AccuracySec=1s systemctl reboot") // after this command has returned
	m.await("! grep " + before + " " + id)
	m.run(mountFiles)
}

// try runs a script as root. It also works while a test cleans up.
func (m *machine) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()

	ssh := exec.CommandContext(ctx, m.ssh[0], append(m.ssh[1:], "bash -euo pipefail -c "+quote(script))...)
	out, err := ssh.CombinedOutput()

	return string(out), err
}

func (m *machine) run(script string) string {
	m.t.Helper()
	start := time.Now()
	out, err := m.try(script)
	m.t.Logf("$ %s    # %s\n%s", script, time.Since(start).Round(time.Second), out)
	check(m.t, err)

	return out
}

// await repeats a script until it succeeds.
func (m *machine) await(script string) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()

	for start := time.Now(); ; {
		out, err := m.try(script)
		if err == nil {
			m.t.Logf("$ %s    # after %s\n%s", script, time.Since(start).Round(time.Second), out)
			return
		}
		if !retry.Pause(ctx, 10*time.Second) {
			m.t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
}

// expect runs a script, whose output must match all patterns.
func (m *machine) expect(script string, patterns ...string) {
	m.t.Helper()
	got := m.run(script)
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)" + pattern).MatchString(got) {
			m.t.Errorf("got the output above, want %s", pattern)
		}
	}
}

// asUser returns a script that runs another one in a login shell of the user.
func asUser(script string) string {
	return "runuser --login " + user + " --command " + quote("set -eo pipefail; "+script)
}

func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func env(t *testing.T, name string) string {
	t.Helper()
	if os.Getenv(name) == "" {
		t.Fatalf("%s is not set: run these tests with `make test-host`", name)
	}

	return os.Getenv(name)
}
