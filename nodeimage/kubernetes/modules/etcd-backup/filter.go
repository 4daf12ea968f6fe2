package main

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// filter selects the objects to load. Deleting the others afterwards would be too late: a new node
// with the name of an old one would already have started its pods.
type filter struct {
	// nodes are the names of the nodes that still exist.
	nodes []string
	skip  *regexp.Regexp
}

func (f filter) keeps(e entry) bool {
	node := nodeOf(e)
	return !f.skip.MatchString(e.Key) && (node == "" || slices.Contains(f.nodes, node))
}

// nodeOf returns the name of the node that an object belongs to, or "".
func nodeOf(e entry) string {
	// Numbers of protobuf fields in the Kubernetes API, which never change.
	const raw, spec, nodeName = 2, 2, 10

	switch dir, name := path.Split(e.Key); {
	case dir == "minions/", dir == "csinodes/", dir == "leases/kube-node-lease/":
		return name
	case strings.HasPrefix(dir, "pods/"):
		pod := field(bytes.TrimPrefix(e.Value, []byte("k8s\x00")), raw)
		return string(field(field(pod, spec), nodeName))
	}
	return ""
}

// field returns a string or message field of a protobuf message, or nil.
func field(message []byte, want protowire.Number) []byte {
	for {
		number, wireType, n := protowire.ConsumeField(message)
		if n < 0 {
			return nil
		}
		if number == want && wireType == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(message[protowire.SizeTag(number):])
			return value
		}
		message = message[n:]
	}
}
