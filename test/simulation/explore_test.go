package simulation

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// explore makes up a script while it plays it. Each seed leaves out some sorts of moves, which makes the others meet more often.
func (in *installation) explore(seed uint64) result {
	r := rand.New(rand.NewPCG(seed, 0))
	p := pick(r, slices.Concat(profiles[:1], profiles[:3], profiles[:5]))
	voters, workers := pick(r, []int{1, 1, 1, 3, 3, 3, 5}), pick(r, []int{0, 0, 1, 2})

	switch { // this leaves the runs of the other seeds as they are
	case seed%8 == 7:
		p = profiles[5]
	case seed%16 == 3:
		p, workers = profiles[6], 0
	case seed%32 == 27:
		p, voters = profiles[8], 3
	case seed%16 == 11:
		p = profiles[7]
	}

	first := creation(p, voters, workers)
	s := chooseScene(p, r)

	return in.run(first, func(w *world) iter.Seq[string] {
		e := explorer{w: w, r: r, scene: s, injects: r.IntN(3) == 0, holds: []string{pick(r, holds), pick(r, []string{"boot", "reboot", "start", "drain", "leave"})}}
		for len(e.requests) < 2 {
			e.requests = slices.DeleteFunc(slices.Clone(requests), e.leavesOut)
		}
		if s != nil {
			e.requests = slices.Concat(s.requests, e.requests)
			e.holds = append(e.holds, pick(r, dataHolds))
		}
		return e.lines
	})
}

// chooseScene returns nil for a cluster alone.
func chooseScene(p profile, r *rand.Rand) *scene {
	switch n := r.IntN(10); {
	case n == 0:
		return &vmScene
	case n < 7 && p.isKubernetes():
		return &volumeScene
	}
	return nil
}

type explorer struct {
	w        *world
	r        *rand.Rand
	scene    *scene
	requests []request
	holds    []string
	injects  bool
}

func (e explorer) leavesOut(r request) bool {
	switch r.operation {
	case model.OpDeleteCluster: // it ends the run
		return e.r.IntN(20) > 0
	case model.OpEnterMaintenance: // no task of the cluster keeps it out, so it meets all others
		return e.r.IntN(4) == 0
	}
	return e.r.IntN(3) > 0
}

func (e explorer) lines(yield func(string) bool) {
	var opening []string
	if e.scene != nil {
		opening = e.scene.opening
	} else if e.r.IntN(10) > 0 { // otherwise the moves meet the creation
		opening = []string{"wait 5s", "pleiad cluster backup create db", "wait 5s"}
	}
	for _, line := range opening {
		if !yield(line) {
			return
		}
	}

	for range 10 + e.r.IntN(30) {
		if e.w.cluster() == nil {
			return
		}

		line := e.next()
		if !yield(line) {
			return
		}

		// People often correct a command at once.
		i := slices.IndexFunc(e.requests, func(r request) bool { return strings.HasPrefix(line, "pleiad "+r.command) })
		if i >= 0 && e.r.IntN(5) == 0 && !yield(commandFor(e.w, e.requests[i], e.r)) {
			return
		}
	}
}

func (e explorer) next() string {
	switch n := e.r.IntN(100); {
	case n < 3 && e.scene == &volumeScene:
		return "kubectl " + pick(e.r, []string{"apply", "delete"})
	case n < 42:
		return commandFor(e.w, pick(e.r, e.requests), e.r)
	case n < 58:
		return fmt.Sprint("work ", 1+e.r.IntN(pick(e.r, []int{30, 150, 600})), " ", e.r.IntN(1000))
	case n < 72:
		return "wait 5s"
	case n < 75:
		return "wait " + pick(e.r, []string{"20s", "1m", "1m", "6m", "6m", "20m", "3h", "72h", "6000h"})
	case n < 86:
		return "hold " + pick(e.r, e.holds)
	case n < 91:
		return "release " + pick(e.r, e.holds)
	case n < 94 || !e.injects:
		return pick(e.r, []string{"restart-server", "kill-server", "upgrade-server"})
	}

	node := chooseNode(e.w, e.r)
	return pick(e.r, []string{"vanish " + node, "crash-loop " + node, "crash-host " + chooseHost(e.w, e.r), "refuse-starts", "heal"})
}

func commandFor(w *world, req request, r *rand.Rand) string {
	line := "pleiad " + req.command
	if req.choose != nil {
		line += " " + req.choose(w, r)
	}
	return strings.TrimSpace(line)
}

// shrink drops and simplifies lines for as long as the same rule breaks.
func (in *installation) shrink(failed result) result {
	try := func(s script) bool {
		r := in.replay(s)
		if r.violation == nil || r.rule != failed.rule {
			return false
		}
		failed = r
		return true
	}

	for size := len(failed.script) / 2; size > 0; size /= 2 {
		for i := len(failed.script) - size; i > 0; i -= size {
			if i+size <= len(failed.script) {
				try(slices.Delete(slices.Clone(failed.script), i, i+size))
			}
		}
	}

	// A pause does not depend on the order of the reconcilers, so a stored script lasts longer with it.
	for i := len(failed.script) - 1; i > 0; i-- {
		if i >= len(failed.script) || try(slices.Delete(slices.Clone(failed.script), i, i+1)) {
			continue
		}
		if strings.HasPrefix(failed.script[i], "work") {
			try(slices.Replace(slices.Clone(failed.script), i, i+1, "wait 5s"))
		}
	}
	return failed
}
