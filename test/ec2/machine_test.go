package ec2

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/pleiad/pleiad/test/lab"
)

// TestEmulatedNodes runs a trial node and then a database in a machine that boots from the blocks that the driver has uploaded.
func TestEmulatedNodes(t *testing.T) {
	c := startCloud(t)
	c.runMachines(t)
	c.register(t, os.Getenv("PLEIAD_POSTGRESQL_IMAGE"), "a")
	c.TryHost(t, "a", "zones", "image", "start", "report", "disk", "floating address", "deletion")

	text := c.UseDatabase(t, "zones")
	volumes, err := c.admin.DescribeVolumes(t.Context(), &ec2.DescribeVolumesInput{Filters: filter("tag:pleiad-use", "disk")})
	lab.Check(t, err)
	c.Shell(t, "grep --quiet $1 $2", text, *volumes.Volumes[0].VolumeId)

	inside := c.Inside(t, "findmnt /; modprobe ena && lsmod")
	lab.Mentions(t, inside, "/dev/nvme", "\nena ")
	c.DeleteCluster(t)
}

// runMachines starts an emulated machine for each instance, one at a time.
func (c *cloud) runMachines(t *testing.T) {
	lab.CreateBridge(t, bridge, datacenter, gateway+"/15")
	c.Values["TAP"] = datacenter
	c.Render(t, "machine.sh")
	c.AddEmulator(t)

	c.Shell(t, "mkdir leases")
	c.Start(t, "dnsmasq", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--log-facility=-", "--pid-file", "--user=root",
		"--port=0", "--leasefile-ro", "--bind-dynamic", "--interface="+bridge, "--except-interface=lo",
		"--dhcp-range=100.96.0.0,static", "--dhcp-hostsdir="+filepath.Join(c.Dir, "leases"))

	sh := func(args ...string) error {
		_, err := c.Try(`sh "$@"`, args...)
		return err
	}
	c.serveMetadata(t, &guests{
		boot: func(g guest) error {
			return sh("machine.sh", "boot", *c.snapshots(t, "image")[0].SnapshotId, g.mac, g.address)
		},
		order: func(string, guest) error { return sh("emulator.sh", "stop") }, // no instance is started again
		volume: func(r request, answer []byte) error {
			switch r.action {
			case "ec2:CreateVolume":
				return c.writeVolume(element(answer, "volumeId"), r.form.Get("SnapshotId"))
			case "ec2:AttachVolume":
				return sh("machine.sh", "attach", r.form.Get("VolumeId"))
			}
			return sh("machine.sh", "detach", r.form.Get("VolumeId"))
		},
	})
}

// writeVolume creates the file of an encrypted volume from a snapshot of zeros. Its start is noise where the snapshot has no block.
func (f *front) writeVolume(id, snapshot string) error {
	start := make([]byte, 256<<20)
	_, _ = rand.Read(start) // it never fails
	for index := range f.blocks[snapshot] {
		clear(start[index*blockSize:][:blockSize])
	}

	file := filepath.Join(f.dir, id)

	return errors.Join(os.WriteFile(file, start, 0o600), os.Truncate(file, 2<<30))
}
