package e2e

import (
	_ "embed"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store/backup/backupfile"
	"github.com/pleiad/pleiad/internal/store/blob/s3test"
)

var (
	ageRounds   = flag.Int("age-rounds", 200, "`number` of times that TestKindsAge runs each job")
	ageValidity = flag.Duration("age-validity", time.Minute, "how long a kind's certificates last in TestKindsAge")
)

//go:embed testdata/census.sh
var censusScript string

// expiring matches what grows with each job by design, and expires by time. A kind lists its own in test/expiring.
var expiring = []string{`^records (tasks|audit|receipts)`, `^objects (changes|store)$`}

// TestKindsAge repeats the periodic jobs of a cluster that nothing restarts. Nothing may grow with their number.
func TestKindsAge(t *testing.T) {
	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) { ageKind(t, folder) })
	}

	t.Run("kubernetes", func(t *testing.T) {
		b := kindBox(t, "--certificate-validity", certificateValidity.String())
		a := newAgeing(t, b, "aged")
		b.run(t, 12*time.Minute, "cluster", "create", "-n", a.name, "-k", "KUBERNETES", "--add-on", "none", "-c", "1", "-v", "small")

		a.jobs["backups"] = a.backUp
		a.jobs["credentials"] = func(t *testing.T, _ int) { b.kube(t, a.name, "get", "nodes") }
		a.run(t)
		b.awaitHealthy(t, a.name, 2)
	})
}

func ageKind(t *testing.T, folder string) {
	validity := *ageValidity
	if strings.Contains(string(must(os.ReadFile(filepath.Join(folder, "kind.yaml")))), " restart:") {
		validity = 24 * time.Hour // a renewal would restart the software, and hide what it leaks
	}
	k := newKindTrial(t, kindBox(t, "--certificate-validity", validity.String()), folder)
	a := newAgeing(t, k.b, k.name)
	k.create(t)

	a.jobs["credentials"] = func(t *testing.T, _ int) { k.b.run(t, time.Minute, "cluster", "env", k.name, "--dir", t.TempDir()) }
	if k.kind.Has(model.FeatureBackups) {
		a.jobs["backups"] = func(t *testing.T, round int) {
			k.client.write(t, "aged")
			a.backUp(t, round)
		}
	}
	if len(k.kind.LoginRoles) > 0 {
		a.jobs["logins"] = a.replaceLogin
	}

	a.expiring = append(a.expiring, listedIn(folder, "expiring")...)
	if k.client.has("count.sh") {
		a.countOwn = func() string { return must(k.client.try(t.Context(), "", "count.sh")) }
	}

	a.run(t)
	k.verify(t, "aged")
	k.delete(t)
}

// ageing is a cluster with its periodic jobs.
type ageing struct {
	b      *box
	bucket *s3test.Server
	name   string
	jobs   map[string]func(t *testing.T, round int)

	expiring []string
	countOwn func() string
}

func newAgeing(t *testing.T, b *box, name string) *ageing {
	a := &ageing{b: b, bucket: s3test.Start(t), name: name, expiring: slices.Clone(expiring), countOwn: func() string { return "" }}
	a.jobs = map[string]func(*testing.T, int){"checks": a.observe}

	secret := filepath.Join(t.TempDir(), "secret")
	check(t, os.WriteFile(secret, []byte(a.bucket.Spec.SecretKey), 0o600))
	b.run(t, time.Minute, "backup-storage", "set", a.bucket.Spec.URL, "--access-key", a.bucket.Spec.AccessKey, "--secret-key-file", secret)
	return a
}

// run lets caches fill during the first quarter of the rounds.
func (a *ageing) run(t *testing.T) {
	warm := *ageRounds / 4
	a.repeat(t, 0, warm)
	young := a.census(t)

	a.repeat(t, warm, *ageRounds)
	eventually(t, "nothing has grown", 2*time.Minute, func() (bool, string) {
		grown := a.grown(young, a.census(t), *ageRounds-warm)
		return len(grown) == 0, strings.Join(grown, "\n")
	})
}

// repeat runs the jobs side by side.
func (a *ageing) repeat(t *testing.T, from, to int) {
	var jobs sync.WaitGroup
	for name, job := range a.jobs {
		jobs.Go(func() {
			t.Run(fmt.Sprint(name, " up to ", to), func(t *testing.T) {
				for round := from; round < to; round++ {
					job(t, round)
				}
			})
		})
	}

	jobs.Wait()
	if t.Failed() {
		t.FailNow()
	}
}

// backUp keeps three backups.
func (a *ageing) backUp(t *testing.T, round int) {
	a.b.run(t, 5*time.Minute, "cluster", "backup", "create", a.name, "--name", fmt.Sprint("round-", round))
	if round >= 3 {
		a.b.run(t, time.Minute, "cluster", "backup", "delete", fmt.Sprint("round-", round-3))
	}
}

func (a *ageing) replaceLogin(t *testing.T, round int) {
	name := fmt.Sprint("round", round)
	a.b.run(t, 5*time.Minute, "cluster", "login", "create", a.name, name)
	a.b.run(t, 5*time.Minute, "cluster", "login", "delete", a.name, name)
}

// observe runs the checks in the nodes' plans more often than the agents do, ten rounds at a time.
func (a *ageing) observe(t *testing.T, round int) {
	if round%10 != 0 {
		return
	}
	for _, node := range get[[]model.VM](t, a.b, "cluster", "list-vms", a.name) {
		for _, o := range must(plan.Parse([]byte(onNode(t, a.b, a.name, node.Name, "cat /var/lib/pleiad/plan.json")))).Observe {
			onNode(t, a.b, a.name, node.Name, `for _ in $(seq 10); do timeout 20 "$@" >/dev/null 2>&1 || true; done`, o.Argv...)
		}
	}
}

// census has counts by name. Those of memory are in MB.
type census map[string]int

// add takes lines that end with a number.
func (c census) add(lines, suffix string) {
	for line := range strings.Lines(lines) {
		if i := strings.LastIndexByte(line, ' '); i > 0 {
			c[line[:i]+suffix] += must(strconv.Atoi(strings.TrimSpace(line[i:])))
		}
	}
}

func (a *ageing) census(t *testing.T) census {
	c := census{}
	c.add(a.countOwn(), "")
	for _, node := range get[[]model.VM](t, a.b, "cluster", "list-vms", a.name) {
		c.add(onNode(t, a.b, a.name, node.Name, censusScript), " on "+node.Name)
	}

	for _, key := range a.bucket.Keys(t, "") {
		folder, _, _ := strings.Cut(key, "/")
		c["objects "+folder]++
	}

	file := filepath.Join(t.TempDir(), "store")
	a.b.run(t, time.Minute, "backup", file)
	must(backupfile.Read[int64](strings.NewReader(string(must(os.ReadFile(file)))), func(key string, _ []byte) error {
		if name, isObject := strings.CutPrefix(key, "o/"); isObject { // the number of other keys follows theirs, or has a limit
			collection, _, _ := strings.Cut(name, "/")
			c["records "+collection]++
		}
		return nil
	}))

	server := a.b.state(t).Server.PID
	c["descriptors of the server"] = len(must(os.ReadDir(fmt.Sprintf("/proc/%d/fd", server))))
	c["threads of the server"] = len(must(os.ReadDir(fmt.Sprintf("/proc/%d/task", server))))
	return c
}

// grown lists what has grown by one in five rounds, and the memory that has grown by half.
func (a *ageing) grown(young, old census, rounds int) (all []string) {
	expires := regexp.MustCompile(strings.Join(a.expiring, "|"))
	for _, name := range slices.Sorted(maps.Keys(old)) {
		allowed := rounds / 5
		if strings.HasPrefix(name, "memory ") {
			allowed = max(young[name]/2, 16)
		}

		if old[name]-young[name] > allowed && !expires.MatchString(name) {
			all = append(all, fmt.Sprintf("%s: %d, and %d after %d more rounds", name, young[name], old[name], rounds))
		}
	}
	return all
}
