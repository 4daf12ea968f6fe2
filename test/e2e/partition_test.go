package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// TestPartitions cuts the largest minority off from five voters if the kind can have so many, and then from three.
func TestPartitions(t *testing.T) {
	b := kindBox(t)
	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			t.Parallel()
			k := newKindTrial(t, b, folder)
			i := slices.IndexFunc(k.kind.Roles, func(r model.NodeRole) bool { return r.Group == model.GroupControlPlane })
			voters := k.kind.Roles[i]
			if !slices.Contains(voters.Counts, 3) {
				t.Skip("the kind cannot have three voters")
			}

			k.shape = map[string]int{}
			for _, r := range k.roles() {
				k.shape[r.Name] = 0
			}
			k.shape[voters.Name] = 3

			stages := []kindStage{{"create", k.create}}
			if slices.Contains(voters.Counts, 5) {
				k.shape[voters.Name] = 5
				stages = append(stages, kindStage{"five", k.partition}, kindStage{"shrink", func(t *testing.T) { k.resize(t, voters.Name, 3) }})
			}

			check(t, os.RemoveAll(filepath.Join(k.client.root, "test", "prove.sh"))) // it expects other nodes
			t.Cleanup(func() { k.delete(t) })
			k.run(t, append(stages, kindStage{"three", k.partition}))
		})
	}
}

// partition leaves the node with the endpoint in a minority. Clients and Pleiad reach both sides, so
// the endpoint must move, and the minority must not acknowledge a write that it will lose.
func (k *kindTrial) partition(t *testing.T) {
	holder := k.holder(t)
	others := database{k}.others(t, holder)
	companions := len(others)/2 - 1
	if isSharded(t, k) {
		companions = 0 // two nodes can have two of a value's three copies
	}
	minority, majority := append([]model.VM{holder}, others[:companions]...), others[companions:]
	database{k}.underWrites(t, func() {
		heal := k.cut(t, minority, majority)
		k.awaitEndpointOn(t, majority)
		k.client.write(t, "partitioned")
		heal()
		k.b.awaitHealthy(t, k.name, len(others)+1)
	})
	k.verify(t, "healed")
}

func isSharded(t *testing.T, k *kindTrial) bool {
	t.Helper()

	id := get[model.Cluster](t, k.b, "cluster", "show", k.name).ID
	return slices.ContainsFunc(get[[]model.Disk](t, k.b, "disk", "list"), func(d model.Disk) bool { return d.ClusterID == id && d.Data.Sharded })
}

// cut silently drops the packets between two groups of nodes, as a firewall does.
func (k *kindTrial) cut(t *testing.T, these, those []model.VM) (heal func()) {
	t.Helper()
	addresses := func(nodes []model.VM) string {
		var all []string
		for _, v := range nodes {
			all = append(all, v.Networks[0].MACAddress)
		}
		return strings.Join(all, ",")
	}
	wiretest.Host.Shell(t, `nft "table bridge $1 { chain cut { type filter hook forward priority filter
ether type arp accept
ether saddr { $2 } ether daddr { $3 } drop
ether saddr { $3 } ether daddr { $2 } drop; }; }"`, k.name, addresses(these), addresses(those))
	heal = sync.OnceFunc(func() { wiretest.Host.Shell(t, `nft delete table bridge "$1"`, k.name) })
	t.Cleanup(heal)
	return heal
}

func (k *kindTrial) awaitEndpointOn(t *testing.T, nodes []model.VM) {
	t.Helper()
	eventually(t, "only the majority has the endpoint", 2*time.Minute, func() (bool, string) {
		var names []string
		for _, v := range k.holders(t) {
			names = append(names, v.Name)
		}
		moved := len(names) == 1 && slices.ContainsFunc(nodes, func(v model.VM) bool { return v.Name == names[0] })
		return moved, fmt.Sprint("it is on ", names)
	})
}
