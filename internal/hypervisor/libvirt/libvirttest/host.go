// Package libvirttest gives tests a real libvirt daemon, and a guest that boots within a second.
//
// They need root and the packages that 'hack/install kvm' installs. Tests that use them fail if
// these are missing. Only -short skips them.
package libvirttest

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/base/process"
)

//go:embed init.sh
var initScript string

// Host is a daemon with a private /etc, /run and /var. It has a storage pool and a network, both
// named "default".
type Host struct {
	// Address is the address of Bridge, on which the daemon listens for TLS.
	Address, Bridge string
	// Fingerprint is that of the daemon's certificate.
	Fingerprint string

	pid   string // of the first process, unless the host is emulated
	port  string // for TLS
	shell func(t testing.TB, script string, args []string) string
}

// StartHost starts a host with a bridge at 100.64.NUMBER.1/24, and removes both when the test
// ends. Tests that can run in parallel must use different numbers.
func StartHost(t testing.TB, number int) *Host {
	t.Helper()
	if testing.Short() {
		t.Skip("needs libvirt")
	}
	h := &Host{Address: fmt.Sprintf("100.64.%d.1", number), Bridge: fmt.Sprintf("plkvm%d", number), port: tlsPort}
	h.shell = h.enter
	_ = exec.Command("ip", "link", "delete", h.Bridge).Run() // exists only if a test was killed
	// Without a fixed MAC address, the bridge would change it whenever a VM starts.
	run(t, exec.Command("ip", "link", "add", h.Bridge, "address", fmt.Sprintf("02:6b:76:6d:00:%02x", number), "up", "type", "bridge"))
	t.Cleanup(func() { run(t, exec.Command("ip", "link", "delete", h.Bridge)) })
	run(t, exec.Command("ip", "address", "add", h.Address+"/24", "dev", h.Bridge))
	// The guests' packets stay on this machine.
	must(t, os.WriteFile("/proc/sys/net/ipv4/conf/"+h.Bridge+"/forwarding", []byte("0"), 0o600))

	var log bytes.Buffer
	first := exec.Command("sh", "-c", initScript, "init", h.Address, uuid.NewString())
	first.Dir, first.Stdout, first.Stderr = t.TempDir(), &log, &log
	first.Env = environment
	first.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID}
	h.Fingerprint = writeCertificates(t, first.Dir)
	input, err := first.StdinPipe()
	must(t, err)
	must(t, first.Start())
	h.pid = strconv.Itoa(first.Process.Pid)
	t.Cleanup(func() {
		if err := errors.Join(input.Close(), first.Wait()); err != nil || t.Failed() {
			t.Errorf("host %s ended with error %v and this log:\n%s", h.Address, err, log.Bytes()[max(0, log.Len()-2000):])
		}
	})
	h.awaitPort(t, tlsPort)
	h.addDefaults(t, h.Bridge)
	return h
}

func (h *Host) addDefaults(t testing.TB, bridge string) {
	t.Helper()
	h.AddNetwork(t, "default", bridge)
	h.Shell(t, `virsh 'pool-define-as default dir --target /var/lib/libvirt/images; pool-autostart default; pool-start default'`)
}

// AddNetwork defines a network for a bridge that exists.
func (h *Host) AddNetwork(t testing.TB, name, bridge string) {
	t.Helper()
	h.Shell(t, `echo "<network><name>$1</name><forward mode='bridge'/><bridge name='$2'/></network>" >/run/network.xml
		virsh "net-define /run/network.xml; net-autostart $1; net-start $1"`, name, bridge)
}

const tlsPort, sshPort = "16514", "16522"

var environment = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin"}

func writeCertificates(t testing.TB, dir string) (fingerprint string) {
	t.Helper()
	create := exec.Command("sh", "-ec", `
		new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
		$new -subj /CN=ca -addext keyUsage=keyCertSign -keyout cakey.pem -out cacert.pem
		$new -subj /CN=host -CA cacert.pem -CAkey cakey.pem -addext basicConstraints=CA:FALSE -keyout serverkey.pem -out servercert.pem
		openssl x509 -in servercert.pem -outform der | sha256sum | cut -d' ' -f1`)
	create.Dir = dir
	return run(t, create)
}

func (h *Host) awaitPort(t testing.TB, port string) {
	t.Helper()
	must(t, process.WaitFor(t.Context(), "port "+port, 2*time.Minute, func() (bool, error) {
		conn, err := net.Dial("tcp", net.JoinHostPort(h.Address, port))
		if err != nil {
			return false, nil
		}
		return true, conn.Close()
	}))
}

// Socket returns the driver's address for the daemon's local socket.
func (h *Host) Socket() string { return "unix:/proc/" + h.pid + "/root/run/libvirt/libvirt-sock" }

// Shell runs a script as the host's operator, and returns its output without surrounding space.
func (h *Host) Shell(t testing.TB, script string, args ...string) string {
	t.Helper()
	return h.shell(t, script, args)
}

func (h *Host) enter(t testing.TB, script string, args []string) string {
	t.Helper()
	cmd := exec.Command("nsenter", append([]string{"-t", h.pid, "--mount", "--pid", "timeout", "180", "sh", "-ec", script, "sh"}, args...)...)
	cmd.Env = environment
	return run(t, cmd)
}

// Restart kills the daemon and waits for its successor. VMs keep running.
func (h *Host) Restart(t testing.TB) {
	t.Helper()
	h.Shell(t, `pid=$(cat /run/libvirtd.pid); kill -9 $pid; tail --pid $pid -s 0.05 -f /dev/null`)
	h.awaitPort(t, h.port)
	h.Shell(t, "until virsh version; do sleep 0.1; done") // waits until the daemon has loaded its state
}

// Trust makes the daemon accept clients of a certificate authority, and returns the driver's address.
func (h *Host) Trust(t testing.TB, authority string) string {
	t.Helper()
	h.Shell(t, `echo "$1" >>/etc/pki/CA/cacert.pem`, authority)
	h.Restart(t)
	if h.port != tlsPort {
		return "qemu+tls://" + net.JoinHostPort(h.Address, h.port)
	}
	return "qemu+tls://" + h.Address
}

// StartSSH starts sshd with an account that has no shell. It returns the driver's address for
// that account and the fingerprint of the host's key. sshd logs to /var/log/sshd.
func (h *Host) StartSSH(t testing.TB, password, publicKey string) (address, fingerprint string) {
	t.Helper()
	listen := net.JoinHostPort(h.Address, sshPort)
	fingerprint = h.Shell(t, `
		useradd -r -m -d /var/lib/kvmtest -s /usr/sbin/nologin -G libvirt -p "$(openssl passwd -6 "$2")" kvmtest
		mkdir ~kvmtest/.ssh
		echo "restrict,port-forwarding $3" >~kvmtest/.ssh/authorized_keys
		ssh-keygen -q -t ed25519 -N '' -f /run/hostkey
		/usr/sbin/sshd -f /dev/null -h /run/hostkey -E /var/log/sshd -o ListenAddress=$1 >/dev/null 2>&1
		cut -d' ' -f2 /run/hostkey.pub | base64 -d | sha256sum | cut -d' ' -f1`, listen, password, publicKey)
	h.awaitPort(t, sshPort)
	return "qemu+ssh://kvmtest@" + listen, fingerprint
}

func run(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
