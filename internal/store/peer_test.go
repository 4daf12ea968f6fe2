package store_test

import (
	"os"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
)

// A server stops at a schema version that it does not know, and does not claim unique keys that it
// does not know. So neither may change while its release can run beside this one.
func TestOldestPeerKnowsTheSchemas(t *testing.T) {
	const advice = "raise oldestPeer, and say on the upgrade page that all servers must stop"
	file, err := os.Open(releaseFile(store.OldestPeer, ".backup"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	uniqueKeys := map[string]bool{}
	summary, err := backup.Read(file, func(p store.Pair) error {
		if stored, current := store.SchemaVersions(p); stored != current {
			t.Errorf("%s: got schema version %d, and %s has %d; %s", p.Key, current, store.OldestPeer, stored, advice)
		}
		uniqueKeys[uniqueKey(p)] = true
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	sealer := releaseOptions(t, store.OldestPeer).Sealer
	for _, name := range store.Registered() {
		v, id := sample(t, name)
		pairs, err := store.Pairs(sealer, name, id, v)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range pairs {
			if key := uniqueKey(p); summary.Objects[name] > 0 && !uniqueKeys[key] {
				t.Errorf("got the unique key %s, which %s does not have; %s", key, store.OldestPeer, advice)
			}
		}
	}
}

// uniqueKey returns COLLECTION/NAME for the pair of a unique key, and "" for others.
func uniqueKey(p store.Pair) string {
	if parts := strings.Split(p.Key, "/"); parts[0] == "u" {
		return parts[1] + "/" + parts[2]
	}
	return ""
}
