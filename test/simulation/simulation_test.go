package simulation

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/rules/operation"
)

// fixedSeeds is how many seeds CI runs, from 1.
const fixedSeeds = 150

// TestScripts replays each failure of the past.
func TestScripts(t *testing.T) {
	in := install(t)
	for _, file := range must(filepath.Glob("testdata/*.txt")) {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			s, expected := readScript(file)
			switch r := in.replay(s); {
			case r.violation == nil && expected != "":
				t.Errorf("got no violation, want one of the rule %q; if that is mended, remove the line \"fails\"", expected)
			case r.violation != nil && r.rule != expected:
				t.Error(r)
			default:
				t.Log("\n" + strings.Join(r.trace, "\n"))
			}
		})
	}
}

// readScript drops comments. A line "fails RULE" marks a fault that is known, and not mended yet.
func readScript(file string) (s script, expected string) {
	for line := range strings.Lines(string(must(os.ReadFile(file)))) {
		line, _, _ = strings.Cut(line, "#")
		line = strings.TrimSpace(line)
		if rule, ok := strings.CutPrefix(line, "fails "); ok {
			expected = rule
		} else if line != "" {
			s = append(s, line)
		}
	}
	return s, expected
}

// knownRules returns the rules that a fault is known to break.
func knownRules() (rules []string) {
	for _, file := range must(filepath.Glob("testdata/*.txt")) {
		_, rule := readScript(file)
		rules = append(rules, rule)
	}
	return rules
}

// TestSeeds runs the fixed seeds, or PLEIAD_MOVES moves from PLEIAD_SEED on. The default for that seed is a new one.
func TestSeeds(t *testing.T) {
	in, first, wanted := install(t), uint64(1), number(t, "PLEIAD_MOVES", 0)
	if wanted > 0 {
		first = number(t, "PLEIAD_SEED", rand.Uint64N(1e12))
	}

	var seeds, moves, failures atomic.Uint64
	known := knownRules()
	start, most := time.Now(), number(t, "PLEIAD_FAILURES", 3)
	onAllCores(func() bool {
		n := seeds.Add(1)
		r := in.explore(first + n - 1)
		if r.violation != nil && !slices.Contains(known, r.rule) {
			failures.Add(1)
			t.Errorf("seed %d: %s\n", first+n-1, in.shrink(r))
		}

		made := moves.Add(uint64(r.moves))
		return failures.Load() < most && (made < wanted || wanted == 0 && n < fixedSeeds)
	})

	perCore := float64(moves.Load()) / time.Since(start).Seconds() / float64(runtime.GOMAXPROCS(0))
	t.Logf("%d seeds from %d made %d moves, %.0f a second on each core", seeds.Load(), first, moves.Load(), perCore)
}

func number(t *testing.T, variable string, otherwise uint64) uint64 {
	text := os.Getenv(variable)
	if text == "" {
		return otherwise
	}

	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s must be a whole number (was %q)", variable, text)
	}
	return n
}

// onAllCores calls next until it returns false.
func onAllCores(next func() bool) {
	var wg sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for next() {
			}
		})
	}
	wg.Wait()
}

// Pleiad starts the background operations by itself, after an evacuation of a host, a fault or a renewal of certificates.
func TestEachOperationHasARequest(t *testing.T) {
	for _, op := range operation.All {
		isRequested := op.Class != "" && op.Class != operation.Creation && op.Route != ""
		if isRequested && !slices.ContainsFunc(requests, func(r request) bool { return r.operation == op.Name }) {
			t.Errorf("got no request for the %s, want one in requests_test.go", op.Title)
		}
	}
}

func TestSameSeedGivesTheSameRun(t *testing.T) {
	in := install(t)
	for seed := range uint64(8) {
		a, b := in.explore(seed), in.explore(seed)
		replayed := in.replay(a.script)
		if !slices.Equal(a.script, b.script) || a.moves != b.moves || a.moves != replayed.moves {
			t.Errorf("seed %d: got %d, %d and %d moves, want the same run each time:\n%s\n\n%s", seed, a.moves, b.moves, replayed.moves, a.script, b.script)
		}
	}
}

// TestPairs sends each request after each round of each other one. It needs no luck, but much time.
func TestPairs(t *testing.T) {
	if os.Getenv("PLEIAD_PAIRS") == "" {
		t.Skip("slow test; run `make simulate PART=pairs`")
	}

	in := install(t)
	for _, cluster := range []string{creation(profiles[0], 1, 0), creation(profiles[0], 3, 0), creation(profiles[2], 3, 1)} {
		for i, first := range requests {
			t.Run(fmt.Sprint(cluster, "/", first.command), func(t *testing.T) {
				t.Parallel()
				for j, second := range requests {
					in.tryPair(t, cluster, first, second, uint64(i*len(requests)+j))
				}
			})
		}
	}
}

// tryPair gives the first request more and more time, until it ends before the second is sent.
func (in *installation) tryPair(t *testing.T, cluster string, first, second request, seed uint64) {
	const everyRoundUpTo = 24 // a later round repeats the same steps for another node

	for rounds, running := 0, true; running && rounds < maxRounds; rounds += 1 + rounds/everyRoundUpTo*5 {
		r := in.run(cluster, func(w *world) iter.Seq[string] {
			return func(yield func(string) bool) {
				random := rand.New(rand.NewPCG(seed, 0))
				_ = yield("wait 5s") && yield("pleiad cluster backup create db") && yield("wait 5s") &&
					yield(commandFor(w, first, random)) && yield(fmt.Sprint("rounds ", rounds))

				running = len(openTasks(w)) > 0
				_ = running && yield(commandFor(w, second, random))
			}
		})
		if r.violation != nil {
			t.Error(r)
			return
		}
	}
}
