package controltest

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// Queue is the kind.yaml of the type QUEUE. It has a role in every group.
const Queue = `type: QUEUE
endpoint: {scheme: tcp, port: 5672}
settings:
  - {name: mode, type: string, description: How to store messages., default: fast, choices: [fast, safe]}
  - {name: size, type: integer, description: Longest queue., default: "10"}
secrets: {password: password}
defaults: {ports: ["5672"]}
roles:
  - {name: broker, group: controlPlane, count: 3, ready: queue ping, backup: queue dump, restore: queue load}
  - {name: zookeeper, group: service, ready: zookeeper ping}
  - {name: consumer, group: workers, count: 2}
  - {name: console, group: extra, count: 1, counts: [0, 1, 2]}
access:
  env:
    QUEUE_URL: "{{.Cluster.URL}}"
    QUEUE_PASSWORD: '{{.Secret "password"}}'
`

// KindImage returns an archive whose manifest names a type and a version, and carries a kind.yaml.
// The replacements are pairs of old and new text in that file.
func KindImage(t testing.TB, clusterType, version, kindYAML string, replacements ...string) io.Reader {
	t.Helper()
	content := []byte("root file system")
	payload, err := archive.DescribeReader(bytes.NewReader(content), "rootfs", archive.LXDSquashfs)
	if err != nil {
		t.Fatal(err)
	}
	m := archivetest.Manifest(version)
	m.Kind, m.Definition = clusterType, map[string]string{"kind.yaml": strings.NewReplacer(replacements...).Replace(kindYAML)}
	file, err := archive.Wrap(m, payload, bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	return file
}
