package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
)

// Options configure an agent. The zero value is right for a real node.
type Options struct {
	// Version of the program, which the controller shows.
	Version string
	// Log is the agent's log; nil means slog.Default.
	Log *slog.Logger
	// Root is a prefix for every path, e.g. a temporary directory. It does not apply to programs.
	Root string
	// Runner runs programs; nil means real processes.
	Runner Runner
	// Dial opens connections to controllers; nil means a normal network connection.
	Dial DialFunc

	// links lists the network interfaces; nil means those of the machine.
	links func() ([]link, error)
}

// Run runs the agent until ctx ends, which should happen on SIGTERM. It then stops the running
// steps with all their processes; they run again at the next start. Run returns an error only if
// it cannot read or write its state or the network configuration, or if another agent is running.
// It retries everything else.
func Run(ctx context.Context, o Options) (err error) {
	if o.Log == nil {
		o.Log = slog.Default()
	}
	if o.Runner == nil {
		o.Runner = processes{}
	}
	if o.links == nil {
		o.links = systemLinks
	}
	st, err := openState(filepath.Join(o.Root, stateDir))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.close()) }()
	o.Log.Info("starting the agent", "version", o.Version)
	err = run(ctx, o, st)
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		err = nil
	}
	o.Log.Info("the agent has stopped")
	return err
}

func run(ctx context.Context, o Options, st *state) error {
	net := &network{root: o.Root, runner: o.Runner, links: o.links, log: o.Log}
	from := append(sources(o.Root, o.Runner), source{"EC2", ec2Instance{net, os.Getenv(metadataVariable)}.read})
	boot, err := findBootstrap(ctx, st, from, net, o.Log)
	if err != nil {
		return err
	}

	saved, results, err := st.loadPlan(o.Log)
	if err != nil {
		return err
	}
	name := &hostname{network: net, boot: boot}
	if saved != nil && saved.Hostname != "" {
		boot.Hostname, name.taken = saved.Hostname, saved.Hostname
	}

	net.awaitLinks(ctx, boot.Network)
	reload, err := net.configure(ctx, boot)
	if err != nil {
		return fmt.Errorf("network: %w", err)
	}

	client, err := NewClient(boot, o.Dial)
	if err != nil {
		return err
	}
	defer client.Close()
	client.SetControllers(st.controllers(o.Log))
	id, err := openIdentity(st, boot, client, o.Log)
	if err != nil {
		return err
	}
	registered, err := id.resume()
	if err != nil {
		return err
	}

	// Nothing below can fail. The engine continues with the saved plan even if no controller
	// can be reached.
	rep := newReporter(o.Log)
	survey := &surveyor{root: o.Root, version: o.Version, network: boot.Network, links: o.links}
	ownsDisk := o.Root == "" && !survey.exists(featurePaths["container"])
	x := &executor{root: o.Root, runner: o.Runner, client: client, ownsDisk: ownsDisk}
	eng := newEngine(boot.NodeID, st, x, newApplier(saved, results), o.Log, rep.changed)
	eng.rename = name.take
	obs := newObserver(x, rep.changed)
	rep.state, rep.client, rep.engine, rep.observer, rep.identity = st, client, eng, obs, id
	if saved != nil {
		obs.follow(ctx, saved.Observe)
	}
	rep.setFacts(survey.facts())

	var running sync.WaitGroup
	if o.Root == "" { // scripts would not find the socket below another root
		running.Go(listenForScripts(ctx, BackupSocket, client, o.Log))
	}
	running.Go(func() { eng.run(ctx) })
	if reload {
		running.Go(func() { net.reload(ctx) })
	}
	if !registered {
		id.register(ctx)
	}
	if ctx.Err() == nil {
		running.Go(func() { poll(ctx, client, eng, obs, o.Log) })
		running.Go(func() { rep.run(ctx) })
		running.Go(func() { answerCalls(ctx, client, o.Log) })
		running.Go(func() { rep.beat(ctx, survey) })
		id.keepRenewed(ctx)
	}
	running.Wait()
	obs.wait()
	return nil
}
