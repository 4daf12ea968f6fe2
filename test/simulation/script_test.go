package simulation

import (
	"context"
	"fmt"
	"iter"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// script has one move, or one series of moves, on each line. The first line creates the cluster.
type script []string

func (s script) String() string { return strings.Join(s, "\n") }

func creation(p profile, voters, workers int) string {
	return fmt.Sprintf("pleiad cluster create --name db --type %s --control-plane %d --worker-count %d", p.name, voters, workers)
}

// result is the end of a run.
type result struct {
	*violation
	script script
	moves  int
	// trace has what happened at each line.
	trace []string
}

func (r result) String() string {
	return fmt.Sprintf("the rule %q is broken: %s\n\n%s", r.rule, r.text, strings.Join(r.trace, "\n"))
}

func (in *installation) replay(s script) result {
	return in.run(s[0], func(*world) iter.Seq[string] { return slices.Values(s[1:]) })
}

// run creates a cluster, and plays the lines, which can depend on its state.
func (in *installation) run(first string, lines func(*world) iter.Seq[string]) (r result) {
	synctest.Test(in.t, func(*testing.T) {
		<-time.After(time.Until(in.start)) // the bubble has a clock of its own
		r = in.runInBubble(first, lines)
	})

	return r
}

func (in *installation) runInBubble(first string, lines func(*world) iter.Seq[string]) (r result) {
	words := strings.Fields(first)
	dir := must(os.MkdirTemp("", "simulation"))
	w := newWorld(in, profiles[slices.IndexFunc(profiles, func(p profile) bool { return p.name == words[6] })], dir)
	defer func() {
		r.violation, r.moves = asViolation(recover()), w.moves
		w.close()
		check(os.RemoveAll(dir))
	}()

	r.script, r.trace = script{first}, []string{first}
	create(w, first, must(strconv.Atoi(words[8])), must(strconv.Atoi(words[10])))

	for line := range lines(w) {
		r.script, r.trace = append(r.script, line), append(r.trace, line)
		if err := play(w, line); err != nil {
			r.trace[len(r.trace)-1] += " # " + model.AsError(err).Message
		}
	}
	finish(w)
	return r
}

func asViolation(recovered any) *violation {
	if v, ok := recovered.(*violation); ok || recovered == nil {
		return v
	}
	return &violation{rulePanic, fmt.Sprintf("%v\n%s", recovered, debug.Stack())}
}

func create(w *world, line string, voters, workers int) {
	task := must(w.Clusters.CreateCluster(context.Background(), w.in.Project, model.ClusterCreateSpec{
		Name: clusterName, Type: w.profile.clusterType, ImageID: w.imageID(images[0]), ControlPlaneCount: &voters, WorkerCount: &workers,
	}))
	w.clusterID, w.accepted = task.Entity.ID, []accepted{{line: line, task: task}}
}

// play carries out one line. The error is the refusal of a request.
func play(w *world, line string) error {
	words := strings.Fields(line)
	switch words[0] {
	case "pleiad":
		return send(w, line)
	case "kubectl":
		return w.app.change(words[1], len(words) > 2)
	case "work":
		w.work(must(strconv.Atoi(words[1])), must(strconv.ParseUint(words[2], 10, 64)))
	case "rounds":
		for range must(strconv.Atoi(words[1])) {
			w.playRound()
		}
	case "wait":
		w.wait(must(time.ParseDuration(words[1])), nil)
	case "hold":
		w.held[words[1]] = true
	case "release":
		w.release(words[1:]...)
	case "heal":
		heal(w)
	case "restart-server":
		w.startServer()
	case "upgrade-server":
		upgradeServer(w)
	case "kill-server":
		w.dying = true
	default:
		return inject(w, words[0], words[len(words)-1])
	}
	return nil
}

func inject(w *world, fault, name string) error {
	switch n := w.nodeNamed(name); {
	case fault == "refuse-starts":
		w.refusesStarts = true
	case fault == "crash-host":
		crashHost(w, name)
	case n == nil:
		return errNoSuchObject
	case fault == "vanish":
		vanish(w, n)
	case fault == "crash-loop":
		w.harm(n)
		n.crashing, n.starting = true, true
	default:
		panic("simulation: unknown move " + fault)
	}

	w.followVMs()
	w.elect()
	return nil
}

// send makes a request, as one move.
func send(w *world, line string) (err error) {
	i := slices.IndexFunc(allRequests, func(r request) bool { return strings.HasPrefix(line, "pleiad "+r.command) })
	args := strings.Fields(strings.TrimPrefix(line, "pleiad "+allRequests[i].command))

	w.move(func() {
		before := w.store.Revision()
		ctx, preview := w.Losses.Watch(context.Background())
		a := accepted{line: line, acknowledged: w.acknowledged, wasSettled: w.cluster() != nil && isSettled(w)}
		a.task, err = allRequests[i].send(ctx, w, args)

		switch {
		case err == nil:
			w.accepted = append(w.accepted, a)
			w.announce(preview)
			check(w.Ledger.Refresh())
		case model.AsError(err).Code == model.CodeInternalError:
			fail(ruleRefusal, "%q has an internal error: %v", line, err)
		case w.store.Revision() != before:
			fail(ruleRefusal, "%q has changed something, although it was refused: %v", line, err)
		}
	})
	return err
}
