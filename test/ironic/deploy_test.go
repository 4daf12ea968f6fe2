package ironic

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"

	"github.com/pleiad/pleiad/internal/testutil/borrowed"
	"github.com/pleiad/pleiad/test/lab"
)

const (
	bridge, tap    = "plironic0", "plironic1"
	subnet         = "100.64.230"
	ramdiskAddress = subnet + ".100"
)

// addEmulatedMachine enrolls a machine that boots from the network, and whose power goes through IPMI.
func (l *site) addEmulatedMachine(t *testing.T, name string) {
	t.Helper()
	l.Render(t, "ramdisk.sh", "chassis.sh", "lan.conf", "controller.emu")
	l.Shell(t, `ssh-keygen -q -t ed25519 -N '' -f key
		mkdir given controller; mv ramdisk.sh given/main.sh; cp key.pub given
		truncate -s 10G disk; echo default >boot`)
	borrowed.Build(t, filepath.Join(l.Dir, "httpboot"), filepath.Join(l.Dir, "given"))
	files := "http://" + l.At("FILES_PORT")
	l.Start(t, "dnsmasq", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--log-facility=-", "--pid-file", "--port=0", "--leasefile-ro",
		"--interface="+bridge, "--except-interface=lo", "--bind-dynamic", "--no-ping", "--dhcp-range="+ramdiskAddress+","+ramdiskAddress, "--dhcp-boot="+files+"/boot.ipxe")
	t.Cleanup(func() {
		if l.Shell(t, "sh chassis.sh set power 0"); t.Failed() {
			t.Logf("end of the machine's console:\n%s", l.Shell(t, "tail -c 3000 console || true"))
		}
	})
	l.Start(t, "ipmi_sim", "ipmi_sim", "-n", "-c", "lan.conf", "-f", "controller.emu", "-s", "controller")
	macs := l.enroll(t, nodes.CreateOpts{
		Name: name, Driver: "ipmi", ResourceClass: "pleiad", DeployInterface: "ansible",
		Properties: map[string]any{"cpus": 2, "memory_mb": 3072, "local_gb": 9},
		DriverInfo: map[string]any{
			"ipmi_address": l.Values["IP"], "ipmi_port": l.Values["IPMI_PORT"], "ipmi_cipher_suite": "3", "ipmi_username": "admin", "ipmi_password": l.Values["PASSWORD"],
			"deploy_kernel": files + "/vmlinuz", "deploy_ramdisk": files + "/initrd", "deploy_forces_oob_reboot": true,
		},
	}, "")
	start := `exec qemu-system-x86_64 -nodefaults -display none -cpu Nehalem -smp 2 -m 3G -virtfs ` + borrowed.Share +
		` -chardev file,id=console,path=console,append=on -serial chardev:console -drive format=raw,if=virtio,cache=unsafe,file=disk` +
		` -nic tap,model=virtio-net-pci,script=no,downscript=no,ifname=` + tap + `,mac=` + macs[0] + ` "$@"`
	lab.Check(t, os.WriteFile(filepath.Join(l.Dir, "start.sh"), []byte(start), 0o600))
}

// TestDeployment follows the guide: Ironic writes the node image to a machine, its agent registers, and
// Ironic cleans the machine when the cluster is deleted.
func TestDeployment(t *testing.T) {
	lab.CreateBridge(t, bridge, tap, subnet+".1/24")
	l := startSite(t, subnet+".1")
	l.addEmulatedMachine(t, "metal-1")
	l.StartPleiad(t, l.Values["IP"])
	t.Log(l.Shell(t, `echo $PASSWORD >password
		pleiad -n host create --driver ironic --name rack --address $IP:$TLS_PORT --fingerprint $1 --username pleiad --password-file password \
			--metadata resource-class=pleiad,image-url=http://$IP:$FILES_PORT/pleiad-images
		pleiad -n image create "$2" --name kubernetes --image-replication EAGER
		pleiad -n subnet create --name rack --portgroups default --cidr $3.0/24 --gateway $3.1 --dns $3.1 --range $3.10-$3.99
		pleiad -n flavor create --name metal --kind vm --cost 'vm.cpu 2, vm.memory 2 GB'
		pleiad host check rack
		pleiad host show rack
		pleiad -n cluster create -n demo -k KUBERNETES --add-on none -c 0 -v metal --no-wait`, l.fingerprint, os.Getenv("PLEIAD_MACHINE_IMAGE"), subnet))
	start := time.Now()
	l.awaitState(t, "metal-1", nodes.Active, 45*time.Minute)
	t.Logf("deployed after %s", time.Since(start).Round(time.Second))
	l.AwaitAgent(t, "demo-master-0", subnet+".10/24")
	t.Logf("the agent answered after %s", time.Since(start).Round(time.Second))

	l.Shell(t, "pleiad -n cluster delete demo")
	lab.Mentions(t, l.Shell(t, "pleiad host provision rack; pleiad host show rack"), "Ironic is cleaning 1 machine")
	l.awaitState(t, "metal-1", nodes.Available, 30*time.Minute)
	t.Logf("cleaned after %s", time.Since(start).Round(time.Second))
	if left := l.Shell(t, "wipefs --noheadings disk; sh chassis.sh get power; pleiad -n orphan list"); left != "power:0" {
		t.Errorf("got %q, want a machine that is off, without partitions, and no orphans", left)
	}
	lab.Mentions(t, l.Shell(t, "pleiad host check rack"), "1 free")
}
