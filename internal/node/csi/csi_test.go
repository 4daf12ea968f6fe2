package csi

import (
	"bytes"
	"flag"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/kubernetes-csi/csi-test/v5/pkg/sanity"
	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

// TestMain moves the tests to their own mount namespace, so that no mount outlives them.
func TestMain(m *testing.M) {
	const inside = "PLEIAD_TEST_UNSHARED"
	if flag.Parse(); !testing.Short() && os.Getenv(inside) == "" {
		log.Fatal(unix.Exec("/usr/bin/unshare", append([]string{"unshare", "--mount"}, os.Args...), append(os.Environ(), inside+"=1")))
	}
	m.Run()
}

// resizeOffline stands in for resize2fs where the kernel refuses to resize a mounted file system.
const resizeOffline = `#!/bin/sh -e
at=$(findmnt --noheadings --output TARGET "$1")
umount "$at"
/usr/sbin/resize2fs -f "$1"
mount "$1" "$at"`

func needRoot(t *testing.T) {
	if testing.Short() {
		t.Skip("needs root")
	}
}

// TestSanity runs the suite of the CSI project for each way in which a node gets a volume.
func TestSanity(t *testing.T) {
	needRoot(t)
	for name, accessType := range map[string]string{"container": "mount", "machine": "mount", "raw device": "block"} {
		l, c := newLab(t, name != "container"), sanity.NewTestConfig()
		c.TargetPath, c.StagingPath = filepath.Join(l.dir, "target"), filepath.Join(l.dir, "staging")
		c.TestVolumeAccessType, c.TestVolumeSize, c.IdempotentCount = accessType, gb, 2
		// The suite's own dialer hangs if the connection is ready before it starts to wait.
		ginkgo.Describe(name, func() { sanity.GinkgoTest(&c).Conn = l.conn })
	}
	gomega.RegisterFailHandler(ginkgo.Fail)
	ginkgo.RunSpecs(t, "CSI sanity")
}

var mounted = &spec.VolumeCapability{
	AccessType: &spec.VolumeCapability_Mount{Mount: &spec.VolumeCapability_MountVolume{}},
	AccessMode: &spec.VolumeCapability_AccessMode{Mode: spec.VolumeCapability_AccessMode_SINGLE_NODE_WRITER},
}

func errOf[T any](_ T, err error) error { return err }

// stage mounts a volume until the test ends.
func (l *lab) stage(t *testing.T, id string) (path string) {
	path = t.TempDir()
	ctx, c, n := l.T.Context(), spec.NewControllerClient(l.conn), spec.NewNodeClient(l.conn)
	at, err := c.ControllerPublishVolume(ctx, &spec.ControllerPublishVolumeRequest{VolumeId: id, NodeId: l.node, VolumeCapability: mounted})
	check(t, err)
	t.Cleanup(func() {
		check(t, errOf(n.NodeUnstageVolume(ctx, &spec.NodeUnstageVolumeRequest{VolumeId: id, StagingTargetPath: path})),
			errOf(c.ControllerUnpublishVolume(ctx, &spec.ControllerUnpublishVolumeRequest{VolumeId: id})))
	})
	check(t, errOf(n.NodeStageVolume(ctx, &spec.NodeStageVolumeRequest{VolumeId: id, PublishContext: at.PublishContext, StagingTargetPath: path, VolumeCapability: mounted})))
	return path
}

func TestFileSystemGrowsWithItsData(t *testing.T) {
	needRoot(t)
	l := newLab(t, true)
	if has, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, unix.CAP_SYS_RESOURCE, 0, 0, 0); has == 0 {
		t.Log("without CAP_SYS_RESOURCE, the test unmounts each file system while it grows")
		check(t, os.WriteFile(filepath.Join(l.dir, "resize2fs"), []byte(resizeOffline), 0o700))
		t.Setenv("PATH", l.dir+":"+os.Getenv("PATH"))
	}
	ctx, pleiad, n := t.Context(), &client{dir: l.dir}, spec.NewNodeClient(l.conn)
	verify := func(t *testing.T, id, path string, size int64) {
		stats, err1 := n.NodeGetVolumeStats(ctx, &spec.NodeGetVolumeStatsRequest{VolumeId: id, VolumePath: path})
		content, err2 := os.ReadFile(path + "/file")
		check(t, err1, err2)
		if got := stats.Usage[0].Total; got < size*9/10 || got > size || string(content) != "kept" {
			t.Errorf("got %d bytes and %q, want about %d and kept", got, content, size)
		}
	}
	v, err := pleiad.create(ctx, model.VolumeCreateSpec{Name: "data", CapacityGB: 1})
	check(t, err)
	t.Run("while mounted", func(t *testing.T) {
		path, larger := l.stage(t, v.ID), &spec.CapacityRange{RequiredBytes: 2 * gb}
		check(t, os.WriteFile(path+"/file", []byte("kept"), 0o600))
		grown, err := spec.NewControllerClient(l.conn).ControllerExpandVolume(ctx, &spec.ControllerExpandVolumeRequest{VolumeId: v.ID, CapacityRange: larger})
		if check(t, err); grown.NodeExpansionRequired {
			check(t, errOf(n.NodeExpandVolume(ctx, &spec.NodeExpandVolumeRequest{VolumeId: v.ID, VolumePath: path, CapacityRange: larger})))
		}
		verify(t, v.ID, path, 2*gb)
	})
	t.Run("as a larger clone", func(t *testing.T) {
		clone, err := pleiad.create(ctx, model.VolumeCreateSpec{Name: "clone", CapacityGB: 3, SourceID: v.ID})
		check(t, err)
		verify(t, clone.ID, l.stage(t, clone.ID), 3*gb)
	})
}

func TestPlainDirectoryIsNotPublished(t *testing.T) {
	_, err := NewNode("n", "/").(*node).NodePublishVolume(t.Context(), &spec.NodePublishVolumeRequest{
		PublishContext: map[string]string{keyPath: t.TempDir()}, StagingTargetPath: t.TempDir(), TargetPath: t.TempDir(), VolumeCapability: mounted,
	})
	if status.Code(err) != codes.FailedPrecondition {
		t.Errorf("got %v, want FailedPrecondition", err)
	}
}

func TestToken(t *testing.T) {
	l := newLab(t, false)
	ctx, pleiad := t.Context(), &client{dir: l.dir}
	v, err1 := pleiad.create(ctx, model.VolumeCreateSpec{Name: "data", CapacityGB: 1})
	a, err2 := readAccess(l.dir)
	entries, _, err3 := store.AuditEntries.List(l.Store, store.Query{})
	check(t, err1, err2, err3)
	if !slices.ContainsFunc(entries, func(e *model.AuditEntry) bool { return e.User == "cluster:"+l.clusterID && e.Object.ID == v.ID }) {
		t.Errorf("got the audit entries %v, want one of the cluster for its volume", entries)
	}

	var document struct {
		Paths map[string]map[string]struct{ Security []any }
	}
	check(t, a.send(ctx, http.MethodGet, l.url+"/v1/openapi.json", nil, &document))
	others := []string{"GET /node/v1/plan", "POST /node/v1/renew", "GET /metrics"}
	for path, operations := range document.Paths {
		for method, o := range operations {
			if len(o.Security) > 0 {
				others = append(others, strings.ToUpper(method)+" "+strings.ReplaceAll(path, "{id}", l.clusterID))
			}
		}
	}
	if len(others) < 100 {
		t.Errorf("got %d other routes, want at least 100", len(others))
	}
	for _, route := range others {
		method, path, _ := strings.Cut(route, " ")
		if err := a.send(ctx, method, l.url+path, nil, new(any)); !strings.HasSuffix(string(model.AsError(err).Code), "AuthToken") {
			t.Errorf("%s: got %v, want the token refused", route, err)
		}
	}

	l.Done(l.pleiad.Accounts.Auth.RotateSigningKey(ctx))
	l.Done(l.pleiad.Authority.StartRotation(ctx))
	trust, err := l.pleiad.Authority.Trust()
	check(t, err)
	newCA := bytes.Split(trust.Newest().Certificate(), []byte("\n"))[1] // the line with its serial number
	l.Done(l.pleiad.Clusters.TriggerMaintenance(ctx, l.clusterID))
	controltest.Await(l.World, nodes.Plans, "the new CA to be sent to the add-on", func() bool {
		plans, _, _ := nodes.Plans.List(l.Store, store.Query{})
		for _, p := range plans {
			for _, s := range p.Steps {
				if len(s.Files) > 0 && s.Files[0].Path == addon.RequestFile {
					return bytes.Contains(s.Files[0].Content, newCA)
				}
			}
		}
		return false
	})
	check(t, errOf(pleiad.list(ctx)))
	l.Done(l.pleiad.Clusters.DeleteCluster(ctx, l.clusterID))
	controltest.Refused(t, a.send(ctx, http.MethodGet, l.url+model.VolumesPath, nil, new(any)), model.CodeInvalidAuthToken)
}

func TestClientFollowsItsFiles(t *testing.T) {
	l := newLab(t, false)
	pleiad := &client{dir: l.dir}
	right, err := os.ReadFile(filepath.Join(l.dir, "ca.crt"))
	check(t, err)
	wrong := string(l.ID.CA.Certificate())
	l.write("ca.crt", wrong)
	if _, err := pleiad.list(t.Context()); status.Code(err) != codes.Unavailable {
		t.Errorf("with another CA: got %v, want Unavailable", err)
	}
	l.write("ca.crt", wrong+string(right))
	const down = "https://127.0.0.1:1 "
	l.write("urls", down+down+l.url)
	check(t, errOf(pleiad.list(t.Context())))
}
