package libvirttest

import (
	"bufio"
	"context"
	_ "embed"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/testutil/borrowed"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

//go:embed emulated.sh
var emulatedScript []byte

// Device is the PCI ID of QEMU's educational device, which the guest of BuildGuest can talk to.
const Device = "1234:11e8"

// StartEmulatedHost starts a host that is a VM with an IOMMU, so that it can pass devices through on any
// machine. devices are the arguments of QEMU's -device. The host is slow, and its guests reach no network.
func StartEmulatedHost(t testing.TB, devices ...string) *Host {
	t.Helper()
	dir, files := t.TempDir(), t.TempDir()
	must(t, os.WriteFile(filepath.Join(files, "main.sh"), emulatedScript, 0o600))
	must(t, os.WriteFile(filepath.Join(files, "init.sh"), []byte(initScript), 0o600))
	h := &Host{Address: "127.0.0.1", Fingerprint: writeCertificates(t, files)}
	_, h.port, _ = net.SplitHostPort(porttest.Loopback(t))
	borrowed.Build(t, dir, files)

	qemu := exec.CommandContext(context.WithoutCancel(t.Context()), "qemu-system-x86_64", "-nodefaults", "-display", "none", "-no-reboot",
		"-machine", "q35", "-cpu", "max", "-smp", "2", "-m", "4G", "-device", "intel-iommu,intremap=on,caching-mode=on",
		"-kernel", "vmlinuz", "-initrd", "initrd", "-append", "intel_iommu=on "+borrowed.Parameters, "-serial", "file:console",
		"-virtfs", borrowed.Share,
		"-nic", "user,model=virtio-net-pci,restrict=on,hostfwd=tcp:"+h.Address+":"+h.port+"-:"+tlsPort,
		"-chardev", "stdio,id=shell", "-device", "virtio-serial", "-device", "virtserialport,chardev=shell")
	for _, device := range devices {
		qemu.Args = append(qemu.Args, "-device", device)
	}
	qemu.Dir, qemu.Stderr, qemu.SysProcAttr = dir, os.Stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	in, err := qemu.StdinPipe()
	must(t, err)
	out, err := qemu.StdoutPipe()
	must(t, err)
	must(t, qemu.Start())
	t.Cleanup(func() {
		_, _ = qemu.Process.Kill(), qemu.Wait() // it may have ended already
		if console, _ := os.ReadFile(filepath.Join(dir, "console")); t.Failed() {
			t.Logf("end of the host's console:\n%s", console[max(0, len(console)-4000):])
		}
	})
	port := &serialShell{in: in, out: bufio.NewReader(out), process: qemu.Process}
	port.answer(t)
	h.shell = port.run
	h.addDefaults(t, "guests")
	return h
}

// serialShell talks to emulated.sh.
type serialShell struct {
	mu      sync.Mutex
	in      io.Writer
	out     *bufio.Reader
	process *os.Process
}

func (s *serialShell) answer(t testing.TB) string {
	t.Helper()
	timeout := time.AfterFunc(10*time.Minute, func() { _ = s.process.Kill() }) // which ends the read
	defer timeout.Stop()
	line, err := s.out.ReadString('\n')
	if err != nil {
		t.Fatalf("the emulated host does not answer: %v", err)
	}
	return strings.TrimSuffix(line, "\n")
}

func (s *serialShell) run(t testing.TB, script string, args []string) string {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	prelude := "set --"
	for _, arg := range args {
		prelude += " '" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
	}
	_, err := fmt.Fprintln(s.in, base64.StdEncoding.EncodeToString([]byte(prelude+"\n"+script)))
	must(t, err)
	status, encoded, _ := strings.Cut(s.answer(t), " ")
	output, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || status != "0" {
		t.Fatalf("%s: exit status %s, %v\n%s", script, status, err, output)
	}
	return strings.TrimSpace(string(output))
}
