package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/vcenter"
)

func TestVSphere(t *testing.T) {
	skipIfQuick(t)
	t.Parallel()
	testVSphere(t)
}

// testVSphere follows docs/hosts/vsphere.md on three hosts: the clusters east and west of a vCenter,
// and the standalone ESXi edge.
func testVSphere(t *testing.T) {
	l := newLab(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T, lab)
	}{
		{"bad hosts are refused", testBadHosts},
		{"hosts and image", testVSphereSetup},
		{"bad requests are refused", testBadRequests},
		{"a trial names the step that fails", testVSphereTrial},
		{"a cluster spans vCenter and ESXi", testVSphereCluster},
		{"sessions expire and the certificate is renewed", testVSphereSessions},
		{"the cluster grows into a third zone", testThirdZone},
		{"only a deleted node is replaced", testVSphereRepair},
		{"a vCenter cluster is evacuated", testVSphereEvacuation},
		{"its certificates are renewed", testVSphereRenewal},
		{"nothing is left", testVSphereCleanup},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, l) }) {
			return // each step depends on the previous ones
		}
	}
}

const eastSettings = "datacenter=DC0,cluster=DC0_C0"

func testBadHosts(t *testing.T, l lab) {
	for name, tc := range map[string]struct {
		want  string
		flags []string
	}{
		"wrong password":     {"rejected the user name or password", []string{"-m", eastSettings, "--password", "wrong"}},
		"wrong fingerprint":  {l.VCenter.Fingerprint(), []string{"-m", eastSettings, "--fingerprint", strings.Repeat("0", 64)}},
		"no fingerprint":     {l.VCenter.Fingerprint(), []string{"-m", eastSettings, "--fingerprint", ""}},
		"unknown datacenter": {`"DC9" does not exist; the candidates are: DC0`, []string{"-m", "datacenter=DC9"}},
		"no cluster":         {"DC0_C0, DC0_C1", nil},
		"unknown pool":       {`"gold" does not exist`, []string{"-m", eastSettings + ",resource-pool=gold"}},
		"ambiguous pool":     {"/DC0/host/DC0_C0/Resources, /DC0/host/DC0_C1/Resources", []string{"-m", "resource-pool=Resources"}},
		"unknown network":    {vspheretest.Network, []string{"-m", eastSettings + ",networks=dmz"}},
		"read-only account":  {"VirtualMachine.Interact.PowerOn", []string{"-m", eastSettings, "--username", vspheretest.ReadOnlyUsername}},
	} {
		t.Run(name, func(t *testing.T) { l.refuse(t, tc.want, hostCommand("create", l.VCenter, tc.flags...)...) })
	}
	out, _, err := l.try(t, time.Minute, hostCommand("check", l.ESXi, "--username", vspheretest.ReadOnlyUsername, "-o", "table")...)
	if err == nil || !strings.Contains(out, "govc role.create") {
		t.Errorf("host check with a read-only account: got %v and\n%s\nwant an error and a role", err, out)
	}
	l.ESXi.SetFree(vspheretest.Datastore, 0)
	l.refuse(t, vspheretest.Datastore+" is full", hostCommand("create", l.ESXi)...)
	l.ESXi.SetFree(vspheretest.Datastore, 500<<30)

	if got := get[[]model.Host](t, l.box, "host", "list"); len(got) != 0 {
		t.Errorf("got hosts %v, want none", got)
	}
	l.awaitSessions(t, 0)
}

func testVSphereSetup(t *testing.T, l lab) {
	register := func(name string, s *vspheretest.Server, settings string) {
		l.run(t, time.Minute, hostCommand("check", s, "-m", settings)...)
		l.run(t, time.Minute, "zone", "create", "--name", name)
		l.run(t, time.Minute, hostCommand("create", s, "-m", settings, "--name", name, "-z", name)...)
	}
	register("east", l.VCenter, eastSettings)
	register("west", l.VCenter, "datacenter=DC0,cluster=DC0_C1")
	register("edge", l.ESXi, "")
	l.run(t, 10*time.Minute, "image", "create", l.image, "-n", "kubernetes", "-i", "EAGER")
	syscall.Sync() // LXD gives up starting a container while the disk is busy with the image

	gateway := l.address.Addr().String()
	l.run(t, time.Minute, "subnet", "create", "-n", "nodes", "-p", vspheretest.Network, "--cidr", l.address.Masked().String(),
		"--gateway", gateway, "--dns", gateway, "--range", "100.64.46.10-100.64.46.99")
	l.run(t, time.Minute, "deployment", "enable-cluster-type", "-k", "KUBERNETES", "-i", "kubernetes")
	l.run(t, time.Minute, "tenant", "create", "acme")
	l.run(t, time.Minute, "tenant", "set", "acme")
	l.run(t, time.Minute, "resource-ticket", "create", "-n", "gold", "-l", "vm.memory 64 GB, vm.cpu 64 COUNT")
	l.run(t, time.Minute, "project", "create", "-n", "web", "-r", "gold", "-p", "100")
	l.run(t, time.Minute, "project", "set", "web")
	l.run(t, time.Minute, "flavor", "create", "-n", "small", "-k", "vm", "-c", "vm.cpu 2 COUNT, vm.memory 1.5 GB")
	l.run(t, time.Minute, "flavor", "create", "-n", "ssd", "-k", "persistent-disk", "-c", "persistent-disk.cost 1 COUNT")
}

func testBadRequests(t *testing.T, l lab) {
	l.refuse(t, "east", hostCommand("create", l.VCenter, "-m", "cluster=/DC0/host/DC0_C0")...)

	l.run(t, time.Minute, "subnet", "create", "-n", "narrow", "-p", vspheretest.PortGroup, "--cidr", "100.64.47.0/24", "--range", "100.64.47.7-100.64.47.8")
	l.refuse(t, "2 free addresses of 2", "cluster", "create", "-n", "refused", "-k", "KUBERNETES", "--add-on", "none", "-c", "2", "-w", "narrow")
	l.run(t, time.Minute, "subnet", "delete", "narrow")
	l.refuse(t, "NotEnoughDatastoreCapacity", "disk", "create", "-n", "refused", "-f", "ssd", "-c", "60000")

	version := get[model.Image](t, l.box, "image", "show", "kubernetes").Node.Version
	ova := filepath.Join(t.TempDir(), "plain.ova")
	check(t, os.WriteFile(ova, vspheretest.OVA(false), 0o600))
	l.refuse(t, "pleiad.agent", "image", "create", ova, "--cluster-type", "kubernetes", "--version", version)
	l.refuse(t, "does not exist", "image", "create", "--template", "/DC0/vm/golden", "-n", "golden")
	l.run(t, time.Minute, "image", "delete", "golden")
}

// testVSphereTrial ends at the disk, because the stand-in's disks are files, which a node cannot mount.
func testVSphereTrial(t *testing.T, l lab) {
	report, _, err := l.try(t, 10*time.Minute, "host", "check", "east", "--trial", "--flavor", "small", "-o", "table")
	t.Log(report)
	if err == nil {
		t.Error("got a trial that has passed, want a failure at the disk")
	}

	for _, want := range []string{"Format and mount the disk", "nothing left of the trial"} {
		wantIn(t, report, want)
	}
}

func testVSphereCluster(t *testing.T, l lab) {
	l.run(t, time.Minute, "host", "suspend", "west") // keeps the master off the host that will be evacuated
	l.run(t, time.Minute, "subnet", "create", "-n", "backend", "-p", vspheretest.Network, "--cidr", "100.64.47.0/24", "--range", "100.64.47.10-100.64.47.99")
	l.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "--add-on", "none", "-c", "2", "-v", "small", "--additional-subnets", "backend")
	l.run(t, time.Minute, "host", "resume", "west")
	if got := get[model.Cluster](t, l.box, "cluster", "show", "demo").State; got != model.ClusterReady {
		t.Fatalf("got a %s cluster, want READY", got)
	}
	l.awaitReady(t)
	for host, s := range map[string]*vspheretest.Server{"east": l.VCenter, "edge": l.ESXi} {
		vm := must(s.Describe(l.workerOn(t, host).ID))
		if vm.Disks[0].Parent == "" {
			t.Errorf("the worker on %s is a full clone, want a linked one", host)
		}
	}
	from, to := l.workerOn(t, "east"), l.workerOn(t, "edge")
	l.runIn(t, from, fmt.Sprintf("busybox ping -c 1 -W 30 -I %s %s", from.Networks[1].IPAddress, to.Networks[1].IPAddress))
	created := l.VCenter.Leftovers()
	for _, want := range []string{"folder /DC0/vm/pleiad/acme/web/demo", "tag acme/web/demo"} {
		if !slices.Contains(created, want) {
			t.Errorf("vCenter has %q, want %q among them", created, want)
		}
	}
	l.awaitSessions(t, 1)
}

func testVSphereSessions(t *testing.T, l lab) {
	l.VCenter.ExpireSessions()
	l.ESXi.ExpireSessions()
	l.awaitReachable(t)
	l.awaitSessions(t, 1)

	fingerprint := must(l.VCenter.RenewCertificate())
	l.run(t, time.Minute, "host", "provision", "east") // do not wait for the next health check
	eventually(t, "host show has the new fingerprint", 2*time.Minute, func() (bool, string) {
		out := l.run(t, time.Minute, "host", "show", "east", "-o", "table")
		return strings.Contains(out, "pleiad host update east --fingerprint "+fingerprint), out
	})
	l.run(t, time.Minute, "host", "update", "east", "--fingerprint", fingerprint)
	l.awaitReachable(t) // west needs no update of its own
	l.awaitSessions(t, 1)
}

func testThirdZone(t *testing.T, l lab) {
	l.run(t, 5*time.Minute, "cluster", "resize", "demo", "3")
	l.workerOn(t, "west")
	l.awaitReady(t)
}

// testVSphereRepair moves a disk during the minute in which Pleiad waits for the deleted node.
func testVSphereRepair(t *testing.T, l lab) {
	skipIfQuick(t)
	before := get[[]model.VM](t, l.box, "cluster", "list-vms", "demo")
	moved, deleted := l.workerOn(t, "west"), l.workerOn(t, "east")
	check(t, l.VCenter.MigrateVM(moved.ID))
	check(t, l.VCenter.RestartVM(moved.ID))
	restarted := time.Now()
	check(t, l.VCenter.DestroyVM(deleted.ID))
	l.awaitReachable(t) // the health checks see what happened

	t.Run("a disk moves meanwhile", func(t *testing.T) { testVSphereDisk(t, l) })

	l.awaitHealthy(t, "demo", 4, deleted.ID)
	eventually(t, "the kubelet of the restarted node is back", 3*time.Minute, func() (bool, string) {
		out, _ := l.tryKube(t, "demo", "", "get", "lease", "-n", "kube-node-lease", moved.Name, "-o", "jsonpath={.spec.renewTime}")
		renewed, err := time.Parse(time.RFC3339, out)
		return err == nil && renewed.After(restarted), out
	})
	l.awaitReady(t)
	added := slices.DeleteFunc(get[[]model.VM](t, l.box, "cluster", "list-vms", "demo"), func(v model.VM) bool {
		return slices.ContainsFunc(before, func(was model.VM) bool { return was.ID == v.ID })
	})
	if len(added) != 1 {
		t.Fatalf("got new nodes %v, want one for %s", added, deleted.Name)
	}
	l.run(t, 5*time.Minute, "cluster", "resize", "demo", "2", "--node", added[0].Name)
}

// testVSphereDisk attaches a disk to a VM on each host in turn. Each VM adds its host name.
func testVSphereDisk(t *testing.T, l lab) {
	l.run(t, time.Minute, "disk", "create", "-n", "data", "-f", "ssd", "-c", "1", "-a", "host:east")
	content := ""
	for _, stop := range []struct {
		host   string
		copies int // so far; east and west share their datastore
	}{{"east", 0}, {"west", 0}, {"edge", 1}} {
		name := "on-" + stop.host
		l.run(t, 3*time.Minute, "vm", "create", "-n", name, "-f", "small", "-i", "kubernetes", "-a", "host:"+stop.host, "-d", "root cluster-vm-disk boot=true")
		l.run(t, 3*time.Minute, "vm", "start", name)
		v := get[model.VM](t, l.box, "vm", "show", name)
		eventually(t, name+" has its address from guestinfo", 3*time.Minute, func() (bool, string) {
			out := l.runIn(t, v, "ip -brief address")
			return strings.Contains(out, " "+v.Networks[0].IPAddress+"/"), out
		})
		l.run(t, 5*time.Minute, "vm", "attach-disk", name, "-d", "data")
		if got := l.VCenter.Calls("ExportVm"); got != stop.copies {
			t.Errorf("the disk was copied %d times on its way to %s, want %d", got, stop.host, stop.copies)
		}
		script := fmt.Sprintf(`disk=$(ls %s*); uname -n | dd of=$disk bs=1 seek=%d conv=notrunc; head -c 512 $disk | tr -d '\0'`, vcenter.DiskDir, len(content))
		content += name + "\n"
		if got := l.runIn(t, v, script) + "\n"; got != content {
			t.Errorf("%s reads %q from the disk, want %q", name, got, content)
		}
		l.run(t, 3*time.Minute, "vm", "detach-disk", name, "-d", "data")
		if got := l.runIn(t, v, "find "+vcenter.DiskDir+" -type f -size +0"); got != "" {
			t.Errorf("%s still has %s, want no disk", name, got)
		}
		l.run(t, 3*time.Minute, "vm", "stop", name)
		l.run(t, 3*time.Minute, "vm", "delete", name)
	}
	l.run(t, time.Minute, "disk", "delete", "data")
}

func testVSphereEvacuation(t *testing.T, l lab) {
	leaving, nodes := l.workerOn(t, "west"), len(get[[]model.VM](t, l.box, "cluster", "list-vms", "demo"))
	l.run(t, 8*time.Minute, "host", "enter-maintenance", "west")
	l.awaitHealthy(t, "demo", nodes, leaving.ID)
	l.awaitReady(t)
	if got := get[[]model.VM](t, l.box, "host", "list-vms", "west"); len(got) != 0 {
		t.Errorf("got VMs %v on the evacuated host, want none", got)
	}
	l.awaitSessions(t, 1)
}

// testVSphereRenewal first removes all workers but one, because it waits for minutes next to other tests.
func testVSphereRenewal(t *testing.T, l lab) {
	l.run(t, 5*time.Minute, "cluster", "resize", "demo", "1")
	tasks := get[[]model.Task](t, l.box, "cluster", "tasks", "demo")
	creation := tasks[slices.IndexFunc(tasks, func(task model.Task) bool { return task.Operation == "CREATE_CLUSTER" })]
	testRenewal(t, l.box, "demo", time.UnixMilli(creation.QueuedTime))
}

func testVSphereCleanup(t *testing.T, l lab) {
	l.run(t, 5*time.Minute, "cluster", "delete", "demo")
	l.run(t, time.Minute, "deployment", "disable-cluster-type", "-k", "KUBERNETES")
	l.run(t, 3*time.Minute, "image", "delete", "kubernetes") // the deleted VMs go with it
	purgeDeleted(t, l.box)
	checkNothingUsed(t, l.box)
	eventually(t, "vSphere and LXD are as before", 2*time.Minute, func() (bool, string) {
		left, err := l.Leftovers(t.Context())
		return err == nil && len(left) == 0, fmt.Sprint(left, err)
	})
	for _, host := range []string{"east", "west", "edge"} {
		l.run(t, time.Minute, "host", "delete", host)
	}
	l.awaitSessions(t, 0)
}
