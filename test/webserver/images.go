package main

import (
	"bytes"
	_ "embed"
	"io"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// addOns resemble those of the real node image.
var addOns = []model.AddOn{
	{Name: "ingress", Version: "v1.0.0", Description: "Routes HTTP and HTTPS to services", Default: true, Requires: []string{"load-balancer"}},
	{Name: "load-balancer", Version: "v1.0.0", Description: "Gives addresses to services of type LoadBalancer", Default: true, Values: []model.AddOnValue{
		{Name: "addresses", Type: "integer", Description: "Number of addresses", Default: "2", Minimum: 1, Maximum: 16},
	}},
	{Name: "metrics", Version: "v1.0.0", Description: "Provides metrics for kubectl top and autoscalers", Default: true},
	{Name: "storage", Version: "v1.0.0", Description: "Provides persistent volumes"},
}

func plainImage() io.Reader { return bytes.NewReader(archivetest.QCOW2()) }

func nodeImage(version string) (io.Reader, error) {
	m := archivetest.Manifest(version)
	m.AddOns, m.Components["etcd-backup"] = addOns, version
	return withPayload(m)
}

//go:embed queue.yaml
var queueKind string

//go:embed parameters.yaml
var queueParameters string

// queueImage returns a node image that carries its own kind.
func queueImage() (io.Reader, error) {
	m := archivetest.Manifest("v2.1.0")
	m.Kind, m.Images, m.Definition = "QUEUE", nil, map[string]string{"kind.yaml": queueKind, "parameters.yaml": queueParameters}
	m.Components["queue"] = m.Version
	return withPayload(m)
}

func withPayload(m archive.Manifest) (io.Reader, error) {
	const content = "root file system"
	payload, err := archive.DescribeReader(strings.NewReader(content), "lxd/rootfs.squashfs", archive.LXDSquashfs)
	if err != nil {
		return nil, err
	}
	return archive.Wrap(m, payload, strings.NewReader(content))
}
