package kindtest

import (
	"iter"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// usualSeed makes a test repeatable, so that it fails because of a change and not by chance.
const usualSeed = 8382747757829543859

// soakRuns is the number of histories in a soak.
const soakRuns = 200

// Histories yields the number and the source of each random history that a test should run. With
// PLEIAD_SOAK there are many more, from a new seed. PLEIAD_SEED repeats the seed of a failed soak.
func Histories(t *testing.T, runs uint64) iter.Seq2[uint64, *rand.Rand] {
	t.Helper()
	seed := uint64(usualSeed)
	if os.Getenv("PLEIAD_SOAK") != "" {
		seed, runs = rand.Uint64(), soakRuns
	}
	if text := os.Getenv("PLEIAD_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("PLEIAD_SEED: %v", err)
		}
		runs = soakRuns
	}
	t.Logf("PLEIAD_SEED=%d", seed)
	return func(yield func(uint64, *rand.Rand) bool) {
		for run := range runs {
			if !yield(run, rand.New(rand.NewPCG(seed, run))) {
				return
			}
		}
	}
}
