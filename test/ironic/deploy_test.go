package ironic

import (
	"os"
	"path/filepath"
	"strconv"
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
	metal          = "metal-1"
)

// server describes an emulated machine.
type server struct {
	deployInterface, bootMode string
	// picky gives it Secure Boot, a SAS controller and software RAID.
	picky bool
}

// TestDirect follows the guide to a swarm, which Ironic's own agent writes to a machine with UEFI.
func TestDirect(t *testing.T) {
	l := startRack(t, server{deployInterface: "direct", bootMode: "uefi"}, os.Getenv("PLEIAD_SWARM_IMAGE"))
	l.CreateCluster(t, "--type", "swarm", "--worker-count", "0")
	lab.Mentions(t, l.Inside(t, "ls /sys/firmware; ip address"), "efi", subnet+".10/24")

	l.DeleteCluster(t)
	lab.Mentions(t, l.Shell(t, "pleiad host provision rack; pleiad host show rack"), "Ironic is cleaning 1 machine")
	l.awaitCleaning(t)
}

// TestHardware boots an image for hardware with Secure Boot, from a mirror of two disks, one of them behind a SAS controller.
func TestHardware(t *testing.T) {
	l := startRack(t, server{deployInterface: "direct", bootMode: "uefi", picky: true}, os.Getenv("PLEIAD_HARDWARE_IMAGE"))
	l.CreateCluster(t, "--type", "swarm", "--worker-count", "0")

	inside := l.Inside(t, "dmesg | grep -i secure; findmnt /; cat /proc/mdstat")
	lab.Mentions(t, inside, "Secure boot enabled", "/dev/md", "[UU]")
}

// TestAnsible runs a trial node on a machine with BIOS.
func TestAnsible(t *testing.T) {
	l := startRack(t, server{deployInterface: "ansible", bootMode: "bios"}, os.Getenv("PLEIAD_SWARM_IMAGE"))
	l.TryHost(t, "rack", "rack", "image", "start", "report", "floating address", "deletion")
	l.awaitCleaning(t)
}

// startRack starts Ironic with one emulated machine, and registers it as the host "rack".
func startRack(t *testing.T, s server, image string) *site {
	t.Helper()
	lab.CreateBridge(t, bridge, tap, subnet+".1/24")
	l := startSite(t, subnet+".1")
	l.serveRamdisk(t, s.deployInterface)
	l.addEmulatedMachine(t, s)
	if s.picky {
		l.mirrorDisks(t)
	}

	l.StartPleiad(t, l.Values["IP"])
	t.Log(l.Shell(t, `echo $PASSWORD >password
		pleiad -n host create --driver ironic --name rack --address $IP:$TLS_PORT --fingerprint $1 --username pleiad --password-file password \
			--metadata resource-class=pleiad,image-url=http://$IP:$FILES_PORT/pleiad-images
		pleiad -n image create "$2" --name swarm --image-replication EAGER
		pleiad -n subnet create --name rack --portgroups default --cidr $3.0/24 --gateway $3.1 --dns $3.1 --range $3.10-$3.99
		pleiad -n flavor create --name node --kind vm --cost 'vm.cpu 2, vm.memory 2 GB'
		pleiad host check rack
		pleiad host show rack`, l.fingerprint, image, subnet))

	return l
}

// serveRamdisk lets machines boot from the network. Their BIOS has iPXE, and their UEFI loads it.
func (l *site) serveRamdisk(t *testing.T, deployInterface string) {
	t.Helper()
	l.Render(t, deployInterface+".sh")
	l.Shell(t, `ssh-keygen -q -t ed25519 -N '' -f key
		mkdir given; mv $1.sh given/main.sh; cp key.pub given; echo "$2" >given/system
		cp /usr/lib/ipxe/snponly.efi tftp`, deployInterface, os.Getenv("PLEIAD_IRONIC_AGENT"))
	borrowed.Build(t, filepath.Join(l.Dir, "httpboot"), filepath.Join(l.Dir, "given"))

	l.Start(t, "dnsmasq", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--log-facility=-", "--pid-file", "--user=root",
		"--port=0", "--leasefile-ro", "--interface="+bridge, "--except-interface=lo", "--bind-dynamic", "--no-ping",
		"--dhcp-range="+ramdiskAddress+","+ramdiskAddress, "--dhcp-ignore-clid", "--enable-tftp", "--tftp-root="+filepath.Join(l.Dir, "tftp"),
		"--dhcp-userclass=set:ipxe,iPXE", "--dhcp-boot=tag:!ipxe,snponly.efi", "--dhcp-boot=tag:ipxe,http://"+l.At("FILES_PORT")+"/boot.ipxe")
}

// addEmulatedMachine enrolls a machine whose power goes through IPMI.
func (l *site) addEmulatedMachine(t *testing.T, s server) {
	t.Helper()
	l.AddEmulator(t)
	l.Values["TAP"], l.Values["SHARE"] = tap, "-virtfs "+borrowed.Share
	l.Values["BOOT_MODE"], l.Values["PICKY"] = s.bootMode, strconv.FormatBool(s.picky)

	l.Render(t, "chassis.sh", "lan.conf", "controller.emu")
	l.Shell(t, "mkdir controller; truncate -s 10G disk disk2; echo default >boot")
	l.Start(t, "ipmi_sim", "ipmi_sim", "-n", "-c", "lan.conf", "-f", "controller.emu", "-s", "controller")

	files := "http://" + l.At("FILES_PORT")
	macs := l.enroll(t, nodes.CreateOpts{
		Name: metal, Driver: "ipmi", ResourceClass: "pleiad", DeployInterface: s.deployInterface,
		Properties: map[string]any{"cpus": 2, "memory_mb": 3072, "local_gb": 9, "capabilities": "boot_mode:" + s.bootMode},
		DriverInfo: map[string]any{
			"ipmi_address": l.Values["IP"], "ipmi_port": l.Values["IPMI_PORT"], "ipmi_cipher_suite": "3",
			"ipmi_username": "admin", "ipmi_password": l.Values["PASSWORD"],
			"deploy_kernel": files + "/vmlinuz", "deploy_ramdisk": files + "/initrd", "deploy_forces_oob_reboot": true,
		},
	}, "")
	l.Shell(t, "echo $1 >mac", macs[0])
}

// mirrorDisks lets Ironic's agent create the software RAID.
func (l *site) mirrorDisks(t *testing.T) {
	t.Helper()
	l.set(t, metal, "/raid_interface", "agent")
	l.move(t, metal, nodes.TargetManage, nodes.Manageable)

	mirror := nodes.RAIDConfigOpts{LogicalDisks: []nodes.LogicalDisk{{RAIDLevel: nodes.RAID1, Controller: "software"}}}
	unlocked(t, func() error { return nodes.SetRAIDConfig(t.Context(), l.admin, metal, mirror).ExtractErr() })

	steps := []nodes.CleanStep{{Interface: nodes.InterfaceRAID, Step: "create_configuration"}}
	cleaning := nodes.ProvisionStateOpts{Target: nodes.TargetClean, CleanSteps: steps}
	unlocked(t, func() error {
		return nodes.ChangeProvisionState(t.Context(), l.admin, metal, cleaning).Err
	})
	l.awaitState(t, metal, nodes.Manageable, 20*time.Minute)

	l.move(t, metal, nodes.TargetProvide, nodes.Available)
}

// awaitCleaning expects that Ironic erases the machine, which is then free again.
func (l *site) awaitCleaning(t *testing.T) {
	t.Helper()
	l.awaitState(t, metal, nodes.Available, 30*time.Minute)

	if left := l.Shell(t, "wipefs --noheadings disk; sh chassis.sh get power; pleiad -n orphan list"); left != "power:0" {
		t.Errorf("got %q, want a machine that is off, without partitions, and no orphans", left)
	}
	lab.Mentions(t, l.Shell(t, "pleiad host check rack"), "1 free")
}
