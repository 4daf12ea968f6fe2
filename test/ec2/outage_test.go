package ec2

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/lab"
)

func testQuotaOutage(t *testing.T, c *cloud) {
	d := connect(t, c.target("pleiad", "a"))
	for _, action := range []string{"servicequotas:GetServiceQuota", "ec2:DescribeInstances", "ec2:DescribeVolumes"} {
		c.inject(action, refuse(http.StatusBadRequest, "Interrupted", ""))

		facts, err := d.Facts(t.Context())
		if !errors.As(err, new(*hypervisor.QuotaError)) || len(facts.Sizes) == 0 || len(facts.Networks) == 0 {
			t.Errorf("%s fails: got %+v and error %v, want all facts but the quota", action, facts, err)
		}
	}

	c.inject("ec2:DescribeSubnets", refuse(http.StatusBadRequest, "AuthFailure", ""))
	_, err := d.Facts(t.Context())
	lab.Refused(t, err, model.CodeHostUnauthorized, "rejected")
	if errors.As(err, new(*hypervisor.QuotaError)) {
		t.Errorf("got %v as an error of the quota, want one of the whole host", err)
	}
}

// garble stands for a timeout, which would take a minute: the request gets no answer, and the SDK does not repeat it.
func garble(w http.ResponseWriter, _ request, _ func() *httptest.ResponseRecorder) {
	if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
		_, _ = io.WriteString(conn, "noise\r\n\r\n")
		_ = conn.Close()
	}
}

// testUploads copies an image to all zones at once, over a line that loses requests.
func testUploads(t *testing.T, c *cloud) {
	var uploads, advances atomic.Int32
	image, disk := newImage(), c.disk(t)
	image.Progress = func() { advances.Add(1) }
	open := func() (hypervisor.Payload, error) {
		uploads.Add(1)
		return disk()
	}

	zones := []hypervisor.Driver{connect(t, c.target("pleiad", "a")), connect(t, c.target("pleiad", "b")), connect(t, c.target("pleiad", "c"))}
	c.inject("ebs:PutSnapshotBlock", slices.Repeat([]fault{garble}, 5)...)
	c.inject("ebs:CompleteSnapshot", garble)
	var copies errgroup.Group
	for _, d := range zones {
		copies.Go(func() error { return d.EnsureImage(t.Context(), image, open) })
	}
	lab.Check(t, copies.Wait())

	snapshots := c.snapshots(t, "image")
	if len(snapshots) != len(zones) || uploads.Load() != 1 || advances.Load() < 2 {
		t.Errorf("got %d snapshots from %d uploads with %d advances, want 3 from one of 2 blocks", len(snapshots), uploads.Load(), advances.Load())
	}
	for _, snapshot := range snapshots {
		lab.Mentions(t, c.Shell(t, "head -c 4 $1", *snapshot.SnapshotId), "boot")
	}

	lab.Check(t, zones[0].DeleteImage(t.Context(), image.ID))
	c.inject("ebs:StartSnapshot", refuse(http.StatusForbidden, "AccessDeniedException", "not with that parent"))
	lab.Check(t, zones[0].EnsureImage(t.Context(), image, open))
	if uploads.Load() != 2 {
		t.Errorf("got %d uploads, want another one in place of a snapshot that cannot be derived", uploads.Load())
	}

	for _, d := range zones {
		lab.Check(t, d.DeleteImage(t.Context(), image.ID))
	}
}
