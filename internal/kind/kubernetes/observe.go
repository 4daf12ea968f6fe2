package kubernetes

import (
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind/floating"
)

// This file contains observations of nodes in addition to their agents' reports: the leader asks
// Kubernetes which nodes are not Ready, and each control plane node checks its own API server.

const (
	observeNotReady = "not-ready"
	observeAPI      = "api"
)

const notReadyTemplate = `{{range .items}}{{$name := .metadata.name}}{{$ready := "Unknown"}}{{$since := ""}}` +
	`{{range .status.conditions}}{{if eq .type "Ready"}}{{$ready = .status}}{{$since = .lastTransitionTime}}{{end}}{{end}}` +
	`{{if ne $ready "True"}}{{$name}} {{$since}}{{"\n"}}{{end}}{{end}}`

// apiFails is the output of apiScript if the API server does not work.
const apiFails = "fails"

// apiScript tries several times, because a single failure proves nothing.
const apiScript = `for i in 1 2 3; do
  ` + floating.CheckFile + ` && exec echo serves
  sleep 2
done
echo ` + apiFails

// unreadyNodes maps the names of the nodes that are not Ready in Kubernetes to how long they
// have been in that state.
type unreadyNodes map[string]time.Duration

// observedUnready returns the nodes that Kubernetes reports as not Ready to the leader.
func observedUnready(leader *node, now time.Time) unreadyNodes {
	seen, ok := leader.Node.Report.Saw(observeNotReady)
	if !ok {
		return nil
	}
	unready := unreadyNodes{}
	for line := range strings.Lines(seen) {
		name, since, _ := strings.Cut(strings.TrimSpace(line), " ")
		unready[name] = 0
		if at, err := time.Parse(time.RFC3339, since); err == nil {
			unready[name] = now.Sub(at)
		}
	}
	return unready
}

func (u unreadyNodes) has(n *node) bool {
	_, ok := u[n.Spec.Name]
	return ok
}
