package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/test/uplink"
)

// These settings avoid conflicts with other devboxes on the machine. hack/by-hand uses the
// addresses after the range of the devbox's subnet.
const (
	boxBridge          = "plbench0"
	boxAddress         = "100.64.44.1/24"
	boxPort            = "19543"
	byHandFirstAddress = "100.64.44.201"
	boxPool            = "default"
)

// milestones are the times at which a new cluster reaches each stage, in seconds since the
// request. Durations cannot be compared, because Pleiad's stages overlap.
type milestones struct{ launched, api, joined, ready float64 }

// onDevbox runs a part on a devbox of its own, which is in dir.
func onDevbox(ctx context.Context, b *bench, part func(ctx context.Context, b *bench, c *client.Client, dir string) error) (err error) {
	if err := uplink.Block(boxBridge, netip.MustParsePrefix(boxAddress)); err != nil {
		return err
	}
	dir := b.path("box")
	defer func() {
		// Clean up even after Ctrl-C.
		down, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Minute)
		defer cancel()
		_, derr := b.programs.output(b.programs.command(down, b.pleiad, "devbox", "down", "--dir", dir))
		err = errors.Join(err, derr, uplink.Unblock(boxBridge))
	}()
	if _, err := b.programs.output(b.programs.command(ctx, b.pleiad, "devbox", "up", "--dir", dir, "--bridge", boxBridge,
		"--address", boxAddress, "--port", boxPort, "--image", b.image, "--cluster", "")); err != nil {
		return err
	}
	c, err := boxClient(dir)
	if err != nil {
		return err
	}
	defer c.Close()
	return part(ctx, b, c, dir)
}

// cluster creates clusters alternately by hand and with Pleiad.
func (b *bench) cluster(ctx context.Context) error { return onDevbox(ctx, b, timeClusters) }

func timeClusters(ctx context.Context, b *bench, c *client.Client, dir string) error {
	images, err := c.Images.List(ctx)
	if err != nil {
		return err
	}
	if len(images) != 1 {
		return fmt.Errorf("the devbox has %d images, want 1", len(images))
	}
	alias := "pleiad-" + images[0].ID // the LXD driver's alias for the image
	if err := b.firstContainer(ctx, dir, alias); err != nil {
		return err
	}
	project, err := onlyProject(ctx, c)
	if err != nil {
		return err
	}
	if err := b.standaloneVMs(ctx, c, dir, project, images[0].ID, alias); err != nil {
		return err
	}
	var hand, ours, withAddOns []milestones
	for i := range b.pairs {
		h, err := b.createByHand(ctx, dir, alias)
		if err != nil {
			return err
		}
		o, err := b.createWithPleiad(ctx, c, project, kubernetesSpec(fmt.Sprintf("bench-%d", i+1), []string{}))
		if err != nil {
			return err
		}
		a, err := b.createWithPleiad(ctx, c, project, kubernetesSpec(fmt.Sprintf("add-ons-%d", i+1), nil))
		if err != nil {
			return err
		}
		fmt.Fprintf(b.out, "   pair %d: by hand %.1f s, Pleiad %.1f s, with add-ons %.1f s (load %s)\n", i+1, h.ready, o.ready, a.ready, load())
		hand, ours, withAddOns = append(hand, h), append(ours, o), append(withAddOns, a)
	}
	b.compareClusters(hand, ours)
	with, without := medianReady(withAddOns), medianReady(ours)
	b.table.add(row{"  READY with the default add-ons", seconds(with), "without " + seconds(without), ratio(with, without), "+2 s"})
	if err := b.oneMoreWorker(ctx, c, project); err != nil {
		return err
	}
	return b.otherKinds(ctx, c, project, ours)
}

func kubernetesSpec(name string, addOns []string) types.ClusterCreateSpec {
	return types.ClusterCreateSpec{Name: name, Type: string(types.Kubernetes), WorkerCount: new(2), AddOns: addOns}
}

func medianReady(list []milestones) float64 {
	var ready []float64
	for _, m := range list {
		ready = append(ready, m.ready)
	}
	return median(ready)
}

func (b *bench) compareClusters(hand, ours []milestones) {
	compare := func(label, goal string, value func(milestones) float64) {
		var h, o []float64
		for i := range hand {
			h, o = append(h, value(hand[i])), append(o, value(ours[i]))
		}
		b.table.add(row{label, seconds(median(o)), "by hand " + seconds(median(h)), ratio(median(o), median(h)), goal})
	}
	compare(fmt.Sprintf("cluster of 1+2 from request to READY, median of %d", len(ours)), "0.40", func(m milestones) float64 { return m.ready })
	compare("  until the containers have started (by hand: booted)", "", func(m milestones) float64 { return m.launched })
	compare("  until the control plane answers", "", func(m milestones) float64 { return m.api })
	compare("  until the workers have joined", "", func(m milestones) float64 { return m.joined })
	tail := func(m milestones) float64 { return m.ready - m.joined }
	compare("  from then until all nodes are Ready and DNS works", "0.5", tail)
}

// boxClient returns an administrator's client for the devbox.
func boxClient(dir string) (*client.Client, error) {
	raw, err := os.ReadFile(dir + "/state.json")
	if err != nil {
		return nil, err
	}
	var state struct {
		URL string `json:"url"`
	}
	if err := json.Unmarshal(raw, &state); err != nil {
		return nil, fmt.Errorf("parse the devbox state: %w", err)
	}
	fingerprint, err := os.ReadFile(dir + "/server.ready")
	if err != nil {
		return nil, err
	}
	return adminClient(client.Options{Endpoints: []string{state.URL}, CAFingerprint: strings.TrimSpace(string(fingerprint))}, dir+"/server")
}

// adminClient returns a client that uses the administrator's token in dataDir.
func adminClient(o client.Options, dataDir string) (*client.Client, error) {
	token, err := os.ReadFile(dataDir + "/admin.token")
	if err != nil {
		return nil, err
	}
	o.Token = strings.TrimSpace(string(token))
	return client.New(o)
}

func onlyProject(ctx context.Context, c *client.Client) (id string, err error) {
	tenants, err := c.Tenants.List(ctx)
	if err != nil || len(tenants) != 1 {
		return "", errors.Join(err, fmt.Errorf("got %d tenants, want 1", len(tenants)))
	}
	projects, err := c.Projects.List(ctx, tenants[0].ID)
	if err != nil || len(projects) != 1 {
		return "", errors.Join(err, fmt.Errorf("got %d projects, want 1", len(projects)))
	}
	return projects[0].ID, nil
}

// boxCommand returns a command that uses the devbox's LXD daemon.
func (b *bench) boxCommand(ctx context.Context, dir string, name string, args ...string) *exec.Cmd {
	cmd := b.programs.command(ctx, name, args...)
	cmd.Env = append(os.Environ(), "LXD_DIR="+dir+"/h0/lxd")
	return cmd
}

// firstContainer compares the first container of an image, for which LXD unpacks the image,
// with the second. It runs first so that no cluster's time includes the unpacking.
func (b *bench) firstContainer(ctx context.Context, dir, alias string) error {
	var took [2]float64
	for i := range took {
		name := "unpack-" + strconv.Itoa(i)
		began := time.Now()
		if _, err := b.programs.output(b.boxCommand(ctx, dir, "lxc", "init", alias, name)); err != nil {
			return err
		}
		took[i] = time.Since(began).Seconds()
		if _, err := b.programs.output(b.boxCommand(ctx, dir, "lxc", "delete", name)); err != nil {
			return err
		}
	}
	b.table.add(row{"first container of an image on a host's pool", seconds(took[0]), "the second " + seconds(took[1]), ratio(took[0], took[1]), ""})
	return nil
}

func (b *bench) createByHand(ctx context.Context, dir, alias string) (m milestones, err error) {
	out, err := b.programs.output(b.boxCommand(ctx, dir, b.byHand, b.image, alias, boxPool, boxBridge, byHandFirstAddress))
	if err != nil {
		return m, err
	}
	phases, err := parsePhases(out)
	if err != nil {
		return m, err
	}
	for _, p := range []string{"launch", "init", "network", "join-worker-1", "join-worker-2", "ready", "dns", "total"} {
		if _, ok := phases[p]; !ok {
			return m, fmt.Errorf("%s did not report phase %s, only %v", b.byHand, p, slices.Sorted(maps.Keys(phases)))
		}
	}
	m.launched = phases["launch"]
	m.api = m.launched + phases["init"]
	m.joined = m.api + phases["network"] + phases["join-worker-1"] + phases["join-worker-2"]
	m.ready = phases["total"]
	return m, nil
}

// parsePhases parses lines of the form "PHASE SECONDS".
func parsePhases(text string) (map[string]float64, error) {
	phases := map[string]float64{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		s, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return nil, fmt.Errorf("got line %q, want PHASE SECONDS: %w", line, err)
		}
		phases[name] = s
	}
	return phases, nil
}

func (b *bench) createWithPleiad(ctx context.Context, c *client.Client, project string, spec types.ClusterCreateSpec) (m milestones, err error) {
	name, clusterType := spec.Name, spec.Type
	began := time.Now()
	task, err := c.Clusters.Create(ctx, project, spec)
	if err != nil {
		return m, err
	}
	if task, err = c.Tasks.Wait(ctx, task.ID, nil); err != nil {
		return m, fmt.Errorf("cluster %s: %w", name, err)
	}
	m.ready = time.Since(began).Seconds()
	fmt.Fprintf(b.raw, "cluster %s: %.2f s\n", name, m.ready)
	ends := map[string]float64{}
	since := func(ms int64) float64 { return float64(ms-task.QueuedTime) / 1000 }
	for _, s := range task.Steps {
		ends[s.Operation] = since(s.EndTime)
		fmt.Fprintf(b.raw, "  %-55s %6.2f to %6.2f s  %s\n", s.Operation, since(s.StartedTime), since(s.EndTime), s.Progress)
	}
	for step, at := range map[string]*float64{
		"CREATE_VM": &m.launched,
		"CREATE_" + clusterType + "_CLUSTER_SETUP_MASTER":  &m.api,
		"CREATE_" + clusterType + "_CLUSTER_SETUP_WORKERS": &m.joined,
	} {
		var ok bool
		if *at, ok = ends[step]; !ok {
			return m, fmt.Errorf("the task has no step %s", step)
		}
	}
	if task, err = c.Clusters.DeleteWithVolumes(ctx, task.Entity.ID); err != nil {
		return m, err
	}
	if _, err = c.Tasks.Wait(ctx, task.ID, nil); err != nil {
		return m, fmt.Errorf("delete cluster %s: %w", name, err)
	}
	return m, nil
}
