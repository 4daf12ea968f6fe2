package main

import (
	"bytes"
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
	const content = "root file system"
	payload, err := archive.DescribeReader(strings.NewReader(content), "lxd/rootfs.squashfs", archive.LXDSquashfs)
	if err != nil {
		return nil, err
	}
	m := archivetest.Manifest(version)
	m.AddOns, m.Components["etcd-backup"] = addOns, version
	return archive.Wrap(m, payload, strings.NewReader(content))
}
