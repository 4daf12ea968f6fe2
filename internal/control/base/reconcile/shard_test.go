package reconcile

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/uuid"
)

// When a replica joins, shards move only to that replica. A replica is rarely left without shards.
func TestOwners(t *testing.T) {
	random := rand.NewChaCha8([32]byte{}) // fixed seed, because the idle count is statistical
	idle := 0
	for range 200 {
		var live []string
		for range 5 {
			live = append(live, uuid.Must(uuid.NewRandomFromReader(random)).String())
		}
		before := owners(live[:1])
		for n := 2; n <= len(live); n++ {
			after := owners(live[:n])
			count := map[string]int{}
			for shard := range after {
				count[after[shard]]++
				if after[shard] != before[shard] && after[shard] != live[n-1] {
					t.Fatalf("shard %d moved from %s to %s when %s joined", shard, before[shard], after[shard], live[n-1])
				}
			}
			if n == 3 && len(count) < n {
				idle++
			}
			before = after
		}
		mixed := slices.Clone(live)
		slices.Reverse(mixed)
		if owners(mixed) != before {
			t.Fatal("shard owners depend on the order of the replicas")
		}
	}
	if idle > 3 {
		t.Errorf("got an idle replica in %d of 200 trials, want at most 3", idle)
	}
	if owners(nil) != [Shards]string{} {
		t.Error("got shard owners without live replicas, want none")
	}
}
