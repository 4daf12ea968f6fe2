package kvm

import (
	"encoding/binary"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestCompanyServices tries the settings that have an effect only in a VM. It needs no control plane, so it
// runs the programs that the kubelet would.
func TestCompanyServices(t *testing.T) {
	in := install(t, 226)
	server := in.host.Address
	in.register(t, "--address", in.host.Trust(t, in.shell(t, "pleiad host credentials ca")), "--fingerprint", in.host.Fingerprint)
	in.host.ServeStorage(t, server)
	serveTime(t, server)
	in.shell(t, `pleiad subnet update nodes --mtu 1400
		pleiad cluster create -n demo -k KUBERNETES --add-on none -c 0 -v small --no-wait --dns-host files.corp.test=$1 --ntp-servers files.corp.test \
			--set sysctls=vm.max_map_count=262145,net.netfilter.nf_conntrack_tcp_timeout_close_wait=77`, server)
	node := func(t *testing.T, script string) string {
		return in.shell(t, `pleiad node shell demo-master-0 -- sh -ec "$1"`, script)
	}
	await(t, "the node has a shell", func() bool { return in.shell(t, "pleiad node shell demo-master-0 -- echo up || true") == "up" })
	await(t, "the sysctls are set", func() bool { return node(t, "sysctl -n vm.max_map_count") == "262145" })
	node(t, "systemctl restart containerd")                                    // tunes the kernel again
	node(t, "chmod a-x /usr/local/sbin/k8s-node-prep; systemctl stop kubelet") // leaves the CPUs to the test
	await(t, "the clock is set", func() bool { return strings.Contains(node(t, "ls /run/systemd/timesync || true"), "synchronized") })

	for _, c := range []struct{ name, onNode, onHost, want string }{
		{name: "a sysctl beats the default", onNode: "sysctl -n net.netfilter.nf_conntrack_tcp_timeout_close_wait", want: "77"},
		{name: "MTU", onNode: "cat /sys/class/net/e*/mtu", want: "1400"},
		{name: "no port for NFS", onNode: "ss -Hlntu sport = :111"},
		{name: "no shared iSCSI name", onNode: "cat /etc/iscsi/initiatorname.iscsi", want: "GenerateName=yes"},
		{"NFS", "mount -t nfs files.corp.test:/share /mnt; echo monday >/mnt/file; umount /mnt", "cat /var/share/file", "monday"},
		{"iSCSI", `iscsiadm --mode discovery --type sendtargets --portal files.corp.test --login >&2
			timeout 120 sh -c 'until [ -e /dev/disk/by-path/*iscsi*lun-1 ]; do sleep 1; done'
			echo tuesday | dd conv=fsync of=$(echo /dev/disk/by-path/*iscsi*lun-1)`, "head -c 7 /var/lun", "tuesday"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := node(t, c.onNode)
			if c.onHost != "" {
				got = in.host.Shell(t, c.onHost)
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
	in.shell(t, "pleiad cluster delete demo")
}

// serveTime answers SNTP (RFC 4330). The package of a real server would replace this machine's time service.
func serveTime(t *testing.T, address string) {
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", address+":123")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	t.Cleanup(func() { _ = socket.Close(); serving.Wait() })
	serving.Go(func() {
		const version4Server, stratum, secondsBefore1970 = 0x24, 1, 2208988800
		request := make([]byte, 48)
		for _, from, err := socket.ReadFrom(request); err == nil; _, from, err = socket.ReadFrom(request) {
			answer := [48]byte{version4Server, stratum}
			copy(answer[24:], request[40:])
			for _, offset := range []int{16, 32, 40} {
				binary.BigEndian.PutUint32(answer[offset:], uint32(time.Now().Unix()+secondsBefore1970))
			}
			_, _ = socket.WriteTo(answer[:], from)
		}
	})
}
