package lxdtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
)

// emulation has scripts that run in place of programs, whose path they find in $real. They
// make LXD use QEMU's emulation, although it insists on KVM, vhost_vsock and unlimited locked memory.
var emulation = map[string]string{
	"modprobe": `[ "$*" = "-b vhost_vsock" ] || exec "$real" "$@"`,
	"lxd": `for arg; do
  shift
  [ "$arg" = limit=memlock:unlimited:unlimited ] || set -- "$@" "$arg"
done
exec "$real" "$@"`,
	"qemu-system-x86_64": `for arg; do
  shift
  case $arg in
    host | host,*) arg=qemu64 ;;
    -runas | nobody | lxd) continue ;; # some kernels let only root use LXD's tap devices
    */qemu.conf) sed -i -e 's/^accel = "kvm"/accel = "tcg"/' -e '/^\[device "qemu_vsock"\]/,/^$/d' "$arg" ;;
  esac
  set -- "$@" "$arg"
done
exec "$real" "$@"`,
}

// StartEmulatedHost is like StartHost, but the daemon can run virtual machines. The test must not be parallel.
func StartEmulatedHost(t testing.TB, bridge string) Host {
	t.Helper()
	for _, device := range []string{"/dev/kvm", "/dev/vsock"} {
		if _, err := os.Stat(device); err != nil {
			t.Skipf("LXD runs no virtual machine without %s, even in emulation", device)
		}
	}
	dir := t.TempDir()
	for name, script := range emulation {
		program, err := exec.LookPath(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), fmt.Appendf(nil, "#!/bin/sh\nreal=%q\n%s\n", program, script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("LXD_EXEC_PATH", filepath.Join(dir, "lxd"))
	t.Setenv("LXD_SECURITY_APPARMOR", "false") // QEMU's profile does not allow scripts
	c := withBridge(bridge)
	c.Kind, c.VirtualMachines, c.PoolSize = lxdhost.LXD, true, 30<<30
	return start(t, c, "/var/tmp")
}
