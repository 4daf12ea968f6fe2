package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// endpointName is in no DNS. Only the clients' hosts file has it.
const endpointName = "cluster.routed.test"

// withHosts takes a hosts file and a program.
const withHosts = `#!/bin/sh
exec unshare --mount sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' '%s' '%s' "$@"
`

// namedKind is a cluster on rented machines whose endpoint is a DNS name.
type namedKind struct {
	*kindTrial
	machines rented
	// hosts is the hosts file of its clients.
	hosts string
}

// TestRoutedKinds knows a kind only by its folder.
func TestRoutedKinds(t *testing.T) {
	r := newRented(t, 5)
	for _, folder := range strings.Fields(*kindFolders) {
		passed := t.Run(filepath.Base(folder), func(t *testing.T) {
			k := newNamedKind(t, r, folder)
			k.run(t, []kindStage{{"create", k.create}, {"replace", k.replace}, {"lose a voter", k.loseVoter}, {"delete", k.delete}})
		})
		if !passed { // its cluster still has the machines
			return
		}
	}
}

func newNamedKind(t *testing.T, r rented, folder string) namedKind {
	t.Helper()
	k := namedKind{kindTrial: newKindTrial(t, r.box, folder), machines: r}
	k.hosts = filepath.Join(k.client.root, "etc/hosts")
	k.options = append(k.options, "--subnet-id", "rented", "--endpoint-host", endpointName)

	for _, role := range k.roles() {
		k.counts[role.Name], _ = smallest(role)
		if role.Group == model.GroupControlPlane && slices.Contains(role.Counts, 3) {
			k.counts[role.Name] = 3
		}
	}
	k.shape = k.counts

	// The command line signs in at some kinds' endpoints.
	pleiad := filepath.Join(t.TempDir(), "pleiad")
	check(t, os.WriteFile(pleiad, fmt.Appendf(nil, withHosts, k.hosts, r.pleiad), 0o700))
	k.client.b = &box{pleiad: pleiad, dir: r.dir}

	return k
}

// publish points the name to the targets that serve, once the gone node is not among them. It returns the first.
func (k namedKind) publish(t *testing.T, gone string) model.VM {
	t.Helper()
	var serving []model.EndpointTarget
	eventually(t, "a target serves", 5*time.Minute, func() (bool, string) {
		all := get[model.Cluster](t, k.b, "cluster", "show", k.name).EndpointTargets
		serving = slices.DeleteFunc(slices.Clone(all), func(e model.EndpointTarget) bool { return !e.Serves })
		hasGone := slices.ContainsFunc(serving, func(e model.EndpointTarget) bool { return e.Node == gone })
		return len(serving) > 0 && !hasGone, fmt.Sprint(all)
	})

	hosts := "127.0.0.1 localhost " + must(os.Hostname()) + "\n"
	for _, target := range serving {
		hosts += target.Address + " " + endpointName + "\n"
	}
	check(t, os.WriteFile(k.hosts, []byte(hosts), 0o644))

	return k.b.node(t, k.name, serving[0].Node)
}

func (k namedKind) create(t *testing.T) {
	k.upload(t)
	eventually(t, "the machines are free", 5*time.Minute, func() (bool, string) {
		hosts := get[[]model.Host](t, k.b, "host", "list")
		return !slices.ContainsFunc(hosts, func(h model.Host) bool { return h.Unreachable() != nil }), fmt.Sprint(hosts)
	})

	k.createCluster(t, k.name)
	k.publish(t, "")
	k.verify(t, "created")
}

func (k namedKind) replace(t *testing.T) {
	old := k.publish(t, "")
	k.b.run(t, 15*time.Minute, "node", "replace", old.Name)

	k.publish(t, "")
	k.verify(t, "replaced", old.ID)
}

func (k namedKind) loseVoter(t *testing.T) {
	if len(get[model.Cluster](t, k.b, "cluster", "show", k.name).EndpointTargets) == 1 {
		return
	}

	lost := k.publish(t, "")
	k.b.lxc(t, 0, "stop", "--force", lost.Host)
	k.publish(t, lost.Name)
	k.client.write(t, "outage")
	k.client.readAll(t)

	k.b.lxc(t, 0, "start", lost.Host)
	k.verify(t, "recovered")
}
