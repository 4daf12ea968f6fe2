package ec2

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/conformance"
	driver "github.com/pleiad/pleiad/internal/hypervisor/ec2"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/lab"
)

const owner = "installation"

// TestDriver runs its cases in one account, whose key has only the actions of the guide's policy.
func TestDriver(t *testing.T) {
	c, ran := startCloud(t), 0
	cases := []struct {
		name string
		test func(*testing.T, *cloud)
	}{
		{"bad-input", testBadInput}, {"conformance", testConformance}, {"node", testNode}, {"addresses", testAddresses},
		{"faults", testFaults}, {"interruptions", testInterruptions}, {"quota-outage", testQuotaOutage}, {"uploads", testUploads},
	}
	for _, each := range cases {
		t.Run(each.name, func(t *testing.T) {
			ran++
			each.test(t, c)
			c.isEmpty(t, 0)
		})
	}
	c.used["ec2:CreateTags"] = true // as a part of other requests
	if used, allowed := slices.Sorted(maps.Keys(c.used)), policyActions(t); ran == len(cases) && !slices.Equal(used, allowed) {
		t.Errorf("got the actions %v, want exactly those of the guide: %v", used, allowed)
	}
}

// disk has the content "boot" in its first block, and zeros in its second.
func (c *cloud) disk(t *testing.T) func() (hypervisor.Payload, error) {
	c.Shell(t, "printf boot >disk.raw; truncate -s 1M disk.raw; qemu-img convert -c -O qcow2 -o compression_type=zstd disk.raw disk.qcow2")
	content, err := os.ReadFile(filepath.Join(c.Dir, "disk.qcow2"))
	lab.Check(t, err)
	return func() (hypervisor.Payload, error) {
		return hypervisor.Payload{Parts: map[string]hypervisor.Part{"qcow2": {Reader: bytes.NewReader(content), Size: int64(len(content))}}}, nil
	}
}

func newImage() hypervisor.Image {
	return hypervisor.Image{ID: uuid.NewString(), Name: "nodes (new)", Owner: owner}
}

func (c *cloud) spec(image hypervisor.Image, subnet string, floating ...string) hypervisor.VMSpec {
	return hypervisor.VMSpec{
		ID: uuid.NewString(), Name: "demo-0", Owner: owner, ImageID: image.ID, Node: true, Size: "c6i.large", Resources: model.Capacity{Disk: 20 << 30},
		Tenant: "acme", UserData: []byte("#cloud-config\n"), Networks: []model.VMNetwork{{Network: c.Subnets[subnet], Floating: floating}},
	}
}

func create(ctx context.Context, d *driver.Driver, spec hypervisor.VMSpec) (err error) {
	if spec.Networks, err = d.AssignAddresses(ctx, spec); err == nil {
		_, err = d.CreateVM(ctx, spec)
	}
	return err
}

// deleteListed deletes what the controller would find to be orphans.
func deleteListed(t *testing.T, d *driver.Driver) {
	t.Helper()
	vms, err := d.VMs(t.Context())
	lab.Check(t, err)
	for _, vm := range vms {
		if vm.Owner == owner {
			lab.Check(t, d.DeleteVM(t.Context(), vm.ID))
		}
	}
	disks, err := d.Disks(t.Context())
	lab.Check(t, err)
	for _, disk := range disks {
		if disk.Owner == owner {
			lab.Check(t, d.DeleteDisk(t.Context(), disk.ID))
		}
	}
}

func testConformance(t *testing.T, c *cloud) {
	conformance.Run(t, func(t *testing.T) conformance.Fixture {
		return conformance.Fixture{
			Driver: connect(t, c.target("pleiad", "a")), Other: connect(t, c.target("pleiad", "a")), Open: c.disk(t), Datastore: "ebs",
			Machines: &conformance.Machines{}, StartsNodes: true, NoGuests: true, DiskUnit: 1 << 30,
			Network: func(int) model.VMNetwork { return model.VMNetwork{Network: c.Subnets["a"], Filtered: true} },
			Images:  func(t *testing.T) int { return len(c.snapshots(t, "image")) },
			Foreign: func(t *testing.T) func(*testing.T) { // the objects of another zone's host
				other, spec := connect(t, c.target("pleiad", "b")), c.spec(newImage(), "b")
				_, err := other.AssignAddresses(t.Context(), spec)
				lab.Check(t, err)
				lab.Check(t, other.CreateDisk(t.Context(), hypervisor.DiskSpec{ID: spec.ID, Owner: owner, Size: 1}))
				return func(t *testing.T) {
					_, err := other.VM(t.Context(), spec.ID)
					lab.Check(t, err)
					lab.Check(t, other.GrowDisk(t.Context(), spec.ID, 1))
					deleteListed(t, other)
				}
			},
		}
	})
}

func inspect(t *testing.T, target hypervisor.Target) string {
	t.Helper()
	report, err := driver.Connector{}.Inspect(t.Context(), target)
	lab.Check(t, err)
	return fmt.Sprint(report.Findings, report.Choices)
}

func testBadInput(t *testing.T, c *cloud) {
	web := httptest.NewTLSServer(http.NotFoundHandler())
	defer web.Close()
	for _, each := range []struct {
		text   string
		change func(*hypervisor.Target)
		code   model.Code
	}{
		{"rejected the access key", func(t *hypervisor.Target) { t.Password = "wrong" }, model.CodeHostUnauthorized},
		{"rejected the access key", func(t *hypervisor.Target) { t.Username = "AKIAUNKNOWN" }, model.CodeHostUnauthorized},
		{"requires an access key", func(t *hypervisor.Target) { t.Username = "" }, model.CodeHostUnauthorized},
		{"unknown certificate", func(t *hypervisor.Target) { t.Fingerprint = "" }, model.CodeHostCertificate},
		{"unexpected certificate", func(t *hypervisor.Target) { t.Fingerprint = strings.Repeat("ab", 32) }, model.CodeHostCertificate},
		{"does not answer like EC2", func(t *hypervisor.Target) { t.Address = web.Listener.Addr().String() }, model.CodeHostDriver},
		{"also set region", func(t *hypervisor.Target) { delete(t.Metadata, "region") }, model.CodeHostDriver},
		{`vpc="vpc-typo"`, func(t *hypervisor.Target) { t.Metadata["vpc"] = "vpc-typo" }, model.CodeHostDriver},
		{`availability-zone=""`, func(t *hypervisor.Target) { delete(t.Metadata, "availability-zone") }, model.CodeHostDriver},
	} {
		target := c.target("pleiad", "a")
		each.change(&target)
		_, _, err := driver.Connector{}.Connect(t.Context(), target)
		lab.Refused(t, err, each.code, each.text)
	}

	good := inspect(t, c.target("pleiad", "a"))
	if lab.Mentions(t, good, "subnets OK", "route tables OK", "instance types OK", "quota OK", "permissions OK"); strings.Contains(good, "ERROR") {
		t.Errorf("got %s, want no error", good)
	}
	for key, choice := range map[string]string{"vpc": c.VPC, "availability-zone": region + "b", "subnets": c.Subnets["a2"], "security-groups": "sg-", "instance-types": "m7i.*"} {
		target := c.target("pleiad", "a")
		target.Metadata[key] = "typo"
		lab.Mentions(t, inspect(t, target), "ERROR", "typo", key, choice)
	}
	regionless := c.target("pleiad", "a")
	regionless.Metadata = nil
	lab.Mentions(t, inspect(t, regionless), "settings ERROR", "also set region")
	lab.Mentions(t, inspect(t, c.target("reader", "a")), "permissions ERROR", "ec2:CreateNetworkInterface, ec2:CreateVolume, ec2:CreateSecurityGroup", "IAM policy")
	_, err := connect(t, c.target("reader", "a")).AssignAddresses(t.Context(), c.spec(newImage(), "a"))
	lab.Refused(t, err, model.CodeHypervisorError, "(ec2:CreateSecurityGroup)")

	c.locked(func() { c.cpuQuota = 1 })
	defer c.locked(func() { c.cpuQuota = 64 })
	lab.Mentions(t, inspect(t, c.target("pleiad", "a")), "quota WARNING the account uses 0 of 1 vCPUs", "Service Quotas")
}

// testNode looks at the requests, because moto ignores most of what a real instance depends on.
func testNode(t *testing.T, c *cloud) {
	d, image, ctx := connect(t, c.target("pleiad", "b")), newImage(), t.Context()
	requests := map[string]request{}
	c.locked(func() { c.changed = func(r request, _ []byte) { requests[r.action] = r } })
	lab.Check(t, d.EnsureImage(ctx, image, c.disk(t)))
	spec := c.spec(image, "b")
	assigned, err := d.AssignAddresses(ctx, spec)
	if lab.Check(t, err); assigned[0].Prefix != 19 || assigned[0].Gateway != "100.96.32.1" {
		t.Errorf("got %+v, want the prefix and the gateway of the zone's subnet", assigned)
	}
	lab.Check(t, create(ctx, d, spec))
	lab.Check(t, d.CreateDisk(ctx, hypervisor.DiskSpec{ID: spec.ID, Owner: owner, Size: 5<<30 + 1}))
	c.locked(func() { c.changed = func(request, []byte) {} })

	boot, blank := *c.snapshots(t, "image")[0].SnapshotId, *c.snapshots(t, "blank")[0].SnapshotId
	if got := c.Shell(t, "head -c 4 $1", boot); got != "boot" || len(c.blocks[boot]) != 2 || len(c.blocks[blank])*blockSize != hypervisor.BlankSize {
		t.Errorf("got %q, %d and %d blocks; want the image and the start of a blank disk, with their zeros", got, len(c.blocks[boot]), len(c.blocks[blank]))
	}
	for action, wants := range map[string][]string{
		"ec2:RegisterImage": {"EnaSupport=true", "VirtualizationType=hvm", "Ebs.SnapshotId=" + boot, "Value=nodes+_new_"},
		"ec2:RunInstances":  {"HttpTokens=required", "HopLimit=1", "Ebs.Encrypted=true", "Ebs.VolumeSize=20", "Ebs.DeleteOnTermination=true", "Key=pleiad-tenant"},
		"ec2:CreateVolume":  {"Size=6", "Encrypted=true", "SnapshotId=" + blank, "AvailabilityZone=" + region + "b"},
	} {
		lab.Mentions(t, string(requests[action].body), wants...)
	}
	groups, err := c.admin.DescribeSecurityGroups(ctx, &ec2.DescribeSecurityGroupsInput{Filters: filter("group-name", "pleiad")})
	lab.Check(t, err)
	for _, r := range groups.SecurityGroups[0].IpPermissions[0].IpRanges {
		if netip.MustParsePrefix(*r.CidrIp).Contains(netip.MustParseAddr("203.0.113.1")) {
			t.Errorf("got a rule for %s, want only private addresses", *r.CidrIp)
		}
	}

	// For another zone, this node is one that others run.
	for zone, want := range map[string]int64{"a": 62_000, "b": 64_000} {
		facts, err := connect(t, c.target("pleiad", zone)).Facts(ctx)
		if lab.Check(t, err); facts.Capacity.MilliCPU != want {
			t.Errorf("zone %s: got %d millicores, want %d", zone, facts.Capacity.MilliCPU, want)
		}
	}
	if tail, err := d.ConsoleTail(ctx, spec.ID, 6); tail != "done.\n" {
		t.Errorf("got %q, %v; want the end of moto's console", tail, err)
	}
	deleteListed(t, d)
	lab.Check(t, d.DeleteImage(ctx, image.ID))
}

func (c *cloud) interfaceOf(t *testing.T, vm hypervisor.VMSpec) types.NetworkInterface {
	t.Helper()
	out, err := c.admin.DescribeNetworkInterfaces(t.Context(), &ec2.DescribeNetworkInterfacesInput{Filters: filter("tag:pleiad-id", vm.ID)})
	lab.Check(t, err)
	return out.NetworkInterfaces[0]
}

func testAddresses(t *testing.T, c *cloud) {
	a, b, ctx := connect(t, c.target("pleiad", "a")), connect(t, c.target("pleiad", "b")), t.Context()
	outside, inside := netip.MustParseAddr("100.96.200.1"), netip.MustParseAddr("100.96.31.250")
	add := func(d *driver.Driver, subnet, owner string) hypervisor.VMSpec {
		spec := c.spec(newImage(), subnet, outside.String())
		spec.Owner = owner
		_, err := d.AssignAddresses(ctx, spec)
		lab.Check(t, err)
		return spec
	}
	first, second, far, stranger := add(a, "a", owner), add(a, "a", owner), add(b, "b", owner), add(a, "a", "another")

	for _, to := range []struct {
		host *driver.Driver
		vm   hypervisor.VMSpec
	}{{a, first}, {a, first}, {b, far}} {
		lab.Check(t, to.host.RouteFloating(ctx, to.vm.ID, outside))
		if card, routes := c.interfaceOf(t, to.vm), c.routes(t); routes["100.96.200.1/32"] != *card.NetworkInterfaceId || aws.ToBool(card.SourceDestCheck) {
			t.Errorf("got the routes %v, want one to %s, which must accept any destination", routes, *card.NetworkInterfaceId)
		}
	}
	for _, to := range []hypervisor.VMSpec{first, second, second} {
		lab.Check(t, a.RouteFloating(ctx, to.ID, inside))
		if card := c.interfaceOf(t, to); len(card.PrivateIpAddresses) != 2 {
			t.Errorf("got %d addresses, want the floating one too", len(card.PrivateIpAddresses))
		}
	}
	lab.Refused(t, a.RouteFloating(ctx, stranger.ID, outside), model.CodeHypervisorError, "already uses")
	lab.Refused(t, a.RouteFloating(ctx, stranger.ID, inside), model.CodeHypervisorError, "already uses")
	_, err := b.AssignAddresses(ctx, c.spec(newImage(), "b", inside.String()))
	lab.Refused(t, err, model.CodeHypervisorError, "another part of the VPC")
	c.inject("ec2:DescribeRouteTables", emptyPage(""))
	_, err = b.AssignAddresses(ctx, c.spec(newImage(), "b", outside.String()))
	lab.Refused(t, err, model.CodeHypervisorError, "pleiad-routes=yes")

	lab.Check(t, a.DeleteVM(ctx, stranger.ID))
	if deleteListed(t, a); len(c.routes(t)) != 1 {
		t.Errorf("got the routes %v, want the one to the other zone", c.routes(t))
	}
	deleteListed(t, b)
}

func testFaults(t *testing.T, c *cloud) {
	d, image, ctx := connect(t, c.target("pleiad", "a")), newImage(), t.Context()
	c.inject("", succeed, refuse(400, "Interrupted", ""), refuse(400, "Interrupted", ""))
	lab.Mentions(t, fmt.Sprint(d.EnsureImage(ctx, image, c.disk(t))), "Interrupted")
	if disks, err := d.Disks(ctx); len(disks) > 0 || err != nil {
		t.Errorf("got %v, %v; want no orphan while an upload may be running", disks, err)
	}
	partial := *c.snapshots(t, "image")[0].SnapshotId
	lab.Check(t, d.EnsureImage(ctx, image, c.disk(t)))
	if got := c.snapshots(t, "image"); len(got) != 1 || *got[0].SnapshotId == partial {
		t.Errorf("got %d snapshots, want only a new one in place of %s", len(got), partial)
	}
	spec, lag := c.spec(image, "a"), emptyPage("")
	for code, action := range map[string]string{"VcpuLimitExceeded": "Service Quotas", "InsufficientInstanceCapacity": "another flavor or zone"} {
		c.inject("ec2:RunInstances", refuse(map[bool]int{true: 400, false: 500}[code == "VcpuLimitExceeded"], code, "no more"))
		lab.Refused(t, create(ctx, d, spec), model.CodeInsufficientCapacity, action)
	}

	c.inject("ec2:RunInstances", refuse(503, "RequestLimitExceeded", ""), refuse(400, "InvalidNetworkInterfaceID.NotFound", ""), loseAnswer)
	c.inject("ec2:DescribeInstances", lag, lag, lag)
	lab.Check(t, create(ctx, d, spec))
	c.inject("ec2:DescribeInstances", lag) // for a server that has restarted
	lab.Check(t, create(ctx, connect(t, c.target("pleiad", "a")), spec))
	if got := c.instances(t); len(got) != 1 {
		t.Fatalf("got %d instances, want 1", len(got))
	}

	disk := hypervisor.DiskSpec{ID: uuid.NewString(), Owner: owner, Size: 1}
	for range 2 { // the second time, its first token is spent
		lab.Check(t, d.DeleteDisk(ctx, disk.ID))
		c.inject("ec2:CreateVolume", loseAnswer)
		c.inject("ec2:DescribeVolumes", lag, lag)
		lab.Check(t, d.CreateDisk(ctx, disk))
	}
	c.inject("ec2:DescribeVolumes", emptyPage("more"))
	if disks, err := d.Disks(ctx); len(disks) != 1 || !strings.HasPrefix(disks[0].Serial, "vol") || strings.Contains(disks[0].Serial, "-") {
		t.Errorf("got %+v, %v; want the disk from the second page, with the serial number that NVMe shows", disks, err)
	}
	deleteListed(t, d)
	lab.Check(t, d.DeleteImage(ctx, image.ID))
}

// testInterruptions cuts the driver off after each change. What it then lists must be all that it has left.
func testInterruptions(t *testing.T, c *cloud) {
	d, open := connect(t, c.target("pleiad", "a")), c.disk(t)
	cutOff := slices.Repeat([]fault{refuse(400, "Interrupted", "")}, 20)
	for changes, finished := 0, false; !finished; changes++ {
		c.inject("", append(slices.Repeat([]fault{succeed}, changes), cutOff...)...)
		image, disk, ctx := newImage(), uuid.NewString(), t.Context()
		spec := c.spec(image, "a")
		err := d.EnsureImage(ctx, image, open)
		for _, step := range []func() error{
			func() error { return create(ctx, d, spec) },
			func() error { return d.RouteFloating(ctx, spec.ID, netip.MustParseAddr("100.96.200.1")) },
			func() error { return d.CreateDisk(ctx, hypervisor.DiskSpec{ID: disk, Owner: owner, Size: 1}) },
			func() error {
				return d.AttachDisk(ctx, spec.ID, hypervisor.DiskAt{DiskSpec: hypervisor.DiskSpec{ID: disk}})
			},
			func() error {
				return d.CreateDisk(ctx, hypervisor.DiskSpec{ID: uuid.NewString(), Owner: owner, Source: disk})
			},
			func() error { return d.DeleteVM(ctx, spec.ID) },
			func() error { return d.DeleteDisk(ctx, disk) },
			func() error { return d.DeleteImage(ctx, image.ID) },
		} {
			if err == nil {
				err = step()
			}
		}
		if finished = err == nil; !finished && !strings.Contains(err.Error(), "Interrupted") {
			t.Fatalf("after %d changes: %v", changes, err)
		}
		c.inject("")
		c.abandonUploads()
		images, err := c.admin.DescribeImages(ctx, &ec2.DescribeImagesInput{Filters: filter("name", "*"+image.ID)})
		if lab.Check(t, err); len(images.Images) > 0 { // the controller has a record of it
			lab.Check(t, d.DeleteImage(ctx, image.ID))
		}
		deleteListed(t, d)
		if c.isEmpty(t, 0); t.Failed() {
			t.Fatalf("after %d changes", changes)
		}
	}
}
