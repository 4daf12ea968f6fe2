package reconcile

import "hash/fnv"

// Shards is the number of parts that the work is divided into: enough to spread it
// evenly over a handful of replicas, and few enough for one replica to own all.
// Replicas must agree on it, so it does not change.
const Shards = 16

// ShardOf returns the shard of an id.
func ShardOf(id string) int {
	h := fnv.New32a()
	_, _ = h.Write([]byte(id)) // never fails
	return int(h.Sum32() % Shards)
}

// owners returns which of the live replicas should own each shard, by rendezvous hashing: when
// a replica comes or goes, only its own shards move. Replicas with the same list of live
// replicas get the same result.
func owners(live []string) (owner [Shards]string) {
	var best [Shards]uint64
	for _, id := range live {
		for shard := range owner {
			h := fnv.New64a()
			_, _ = h.Write([]byte(id))
			_, _ = h.Write([]byte{0, byte(shard)})
			// FNV mixes the last bytes poorly into the high bits, which dominate the comparison.
			x := h.Sum64()
			x ^= x >> 33
			x *= 0xff51afd7ed558ccd
			x ^= x >> 33
			x *= 0xc4ceb9fe1a85ec53
			x ^= x >> 33
			if owner[shard] == "" || x > best[shard] || x == best[shard] && id < owner[shard] {
				owner[shard], best[shard] = id, x
			}
		}
	}
	return owner
}
