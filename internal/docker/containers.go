package docker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// Limits of the wait for machines to apply their networks.
const (
	networkTimeout = 2 * time.Minute
	// peerTimeout keeps a broken machine from holding up the other members of its networks.
	peerTimeout = 10 * time.Second
)

// on returns a handler for the container in a request's path.
func on(serve func(context.Context, engine, spec.Member) error) handler {
	return func(ctx context.Context, q *request) error {
		m, err := findContainer(q.Store, q.projectID, q.name)
		if err != nil {
			return err
		}
		q.describe(m.Name)
		return serve(ctx, q.engineOf(m.MachineID), m)
	}
}

func pathOf(c *spec.Container, rest string) string { return "/containers/" + c.ID + rest }

func passOn(ctx context.Context, e engine, m spec.Member) error { return e.relay(ctx, m.ID, nil) }

func inspectContainer(ctx context.Context, e engine, m spec.Member) error {
	var described json.RawMessage
	if err := e.call(ctx, http.MethodGet, pathOf(m.Container, "/json?"+e.query.Encode()), nil, &described); err != nil {
		return err
	}
	corrected, err := m.Inspection(described)
	if err != nil {
		return unreachable(err)
	}
	return e.answer(http.StatusOK, json.RawMessage(corrected))
}

func startContainer(ctx context.Context, e engine, m spec.Member) error {
	err := awaitNetwork(ctx, e.request, m.MachineID)
	if err == nil {
		err = withVolumes(ctx, e, m)
	}
	// After a failed start, the client waits for the removal. The Engine takes care of its own failures.
	if _, ours := errors.AsType[*model.Error](err); ours && m.AutoRemove {
		_ = remove(ctx, e, m.Container, false) // refused if it runs
	}
	return err
}

// awaitNetwork waits until a machine and its peers know each other.
func awaitNetwork(ctx context.Context, q *request, machineID string) error {
	await := func(id string, timeout time.Duration) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		_, err := q.control.Solo.Await(ctx, id, func(r *plan.Report) bool {
			self, all := memberIn(q.Store, q.projectID, id)
			return self.Container == nil || r.AllDone(plan.Plan{Steps: spec.NetworkSteps(self, all)})
		})
		return err
	}
	var waiting sync.WaitGroup
	defer waiting.Wait()
	if self, all := memberIn(q.Store, q.projectID, machineID); self.Container != nil {
		for _, peer := range spec.Peers(self, all) {
			if peer.ID != "" { // the others wait for their own networks before they start
				waiting.Go(func() { _ = await(peer.MachineID, peerTimeout) })
			}
		}
	}
	return await(machineID, networkTimeout)
}

// memberIn returns the members of a project, and the one with a machine. That is zero if it is gone.
func memberIn(r store.Reader, projectID, machineID string) (self spec.Member, all []spec.Member) {
	all = members(r, projectID)
	if i := slices.IndexFunc(all, func(m spec.Member) bool { return m.MachineID == machineID }); i >= 0 {
		self = all[i]
	}
	return self, all
}

// withVolumes passes on a request that needs the volumes of a container.
func withVolumes(ctx context.Context, e engine, m spec.Member) error {
	unlock, err := takeVolumes(ctx, e, m.Container)
	if err != nil {
		return err
	}
	defer unlock()
	return passOn(ctx, e, m)
}

// readOutput keeps the machine of a container that removes itself, until the client has all the output.
func readOutput(ctx context.Context, e engine, m spec.Member) error {
	if !m.AutoRemove {
		return passOn(ctx, e, m)
	}
	release := hold(e.Endpoint, m.MachineID)
	defer release()
	return e.relay(ctx, m.ID, release)
}

// resizeTerminal succeeds for a container that has already removed itself. Its client waits for the
// machine's deletion, and would meanwhile complain about the terminal.
func resizeTerminal(ctx context.Context, e engine, m spec.Member) error {
	err := passOn(ctx, e, m)
	if refusal, ok := errors.AsType[*engineError](err); ok && m.AutoRemove && refusal.status != http.StatusBadRequest {
		return e.answer(http.StatusOK, nil)
	}
	return err
}

// waitForContainer reports the removal of a container only when its machine is gone too, so that the
// client's next command finds the quota and the volumes free.
func waitForContainer(ctx context.Context, e engine, m spec.Member) error {
	if e.query.Get("condition") != string(container.WaitConditionRemoved) {
		return passOn(ctx, e, m)
	}
	resp, err := e.forward(ctx, m.ID)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := e.begin(resp); err != nil { // the client starts the container once it has the headers
		return err
	}
	var result container.WaitResponse
	if err := readAnswer(resp, &result); err != nil {
		return err
	}
	if err := destroyWhenRead(ctx, e.Endpoint, m.MachineID); err != nil {
		e.Log.Warn("cannot delete the machine of a removed container yet", "vm", m.MachineID, "error", err)
	}
	return json.NewEncoder(e.request).Encode(result)
}

// stopContainer also waits for the removal of a container that removes itself. A script's next command
// may remove its network or its volume.
func stopContainer(ctx context.Context, e engine, m spec.Member) error {
	if !m.AutoRemove {
		return passOn(ctx, e, m)
	}
	resp, err := e.forward(ctx, m.ID)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	ctx, cancel := context.WithTimeout(ctx, quick)
	defer cancel()
	state, err := stateOf(ctx, e, m.Container)
	if err == nil && state.Status == container.StateCreated { // only one that has run is removed
		return e.answer(resp.StatusCode, nil)
	}
	if err := e.call(ctx, http.MethodPost, pathOf(m.Container, "/wait?condition=removed"), nil, nil); err == nil || isMissing(err) {
		_ = destroyWhenRead(ctx, e.Endpoint, m.MachineID) // the reconciler tries again
	}
	return e.answer(resp.StatusCode, nil)
}

func stateOf(ctx context.Context, e engine, c *spec.Container) (container.State, error) {
	var described struct{ State container.State }
	err := e.call(ctx, http.MethodGet, pathOf(c, "/json"), nil, &described)
	return described.State, err
}

func destroyWhenRead(ctx context.Context, e *Endpoint, machineID string) error {
	if err := e.readers.await(ctx, machineID); err != nil {
		return err
	}
	return destroy(ctx, e, machineID)
}

func removeContainer(ctx context.Context, e engine, m spec.Member) error {
	if e.flag("link") {
		return spec.Unsupported("docker rm --link", "links belong to networks", "use 'docker network disconnect'")
	}
	if err := remove(ctx, e, m.Container, e.flag("force")); err != nil {
		return err
	}
	if e.flag("v") {
		if err := removeAnonymousVolumes(ctx, e.request, m.Container); err != nil {
			return err
		}
	}
	return e.answer(http.StatusNoContent, nil)
}

// remove lets the Engine decide whether the container may go. With force, the machine need not answer.
func remove(ctx context.Context, e engine, c *spec.Container, force bool) error {
	asking, cancel := context.WithTimeout(ctx, quick)
	defer cancel()
	err := e.call(asking, http.MethodDelete, pathOf(c, "?force="+strconv.FormatBool(force)), nil, nil)
	if cause, ok := errors.AsType[*model.Error](err); ok && !force {
		return model.Errorf(cause.Code, "cannot tell whether container %s is running: %s", c.Name, cause.Message).WithAction("try again, or use 'docker rm --force'")
	}
	if err != nil && !isMissing(err) && !force {
		return err
	}
	return destroy(context.WithoutCancel(ctx), e.Endpoint, c.MachineID)
}

func renameContainer(ctx context.Context, e engine, m spec.Member) error {
	name := strings.TrimPrefix(e.query.Get("name"), "/")
	if err := cmp.Or(spec.CheckName("container", name), freeName(ctx, e.request, name)); err != nil {
		return err
	}
	rename := func(name string) error {
		return edit(context.WithoutCancel(ctx), e.writer, m.MachineID, func(tx *store.Tx, c *spec.Container) error {
			v, err := store.VMs.Get(tx, m.MachineID)
			if err != nil {
				return err
			}
			c.Name, v.Name = name, spec.PleiadName(name)
			return store.VMs.Put(tx, v)
		})
	}
	if err := rename(name); err != nil {
		return err
	}
	if err := e.call(ctx, http.MethodPost, pathOf(m.Container, "/rename?name="+name), nil, nil); err != nil {
		return errors.Join(err, rename(m.Name))
	}
	return e.answer(http.StatusNoContent, nil)
}

// updateContainer refuses limits beyond the machine, which would have no effect.
func updateContainer(ctx context.Context, e engine, m spec.Member) error {
	var update container.UpdateConfig
	if err := e.decode(&update); err != nil {
		return err
	}
	v, err := store.Lookup(e.Store, store.VMs, m.MachineID, model.CodeVMNotFound)
	if err != nil {
		return err
	}
	if size := spec.SizeOf(update.Resources); size != (model.Capacity{}) && !(spec.Flavor{Size: v.Reserved}).Fits(size) {
		return spec.Unsupported("growing a container beyond its flavor "+v.Flavor, "its machine keeps its size", "remove the container, and run it with the new limits")
	}
	var result container.UpdateResponse
	if err := e.call(ctx, http.MethodPost, pathOf(m.Container, "/update"), update, &result); err != nil {
		return err
	}
	return e.answer(http.StatusOK, result)
}

// createExec puts the container's id before the Engine's id of the command, so that any replica finds the machine again.
func createExec(ctx context.Context, e engine, m spec.Member) error {
	var asked json.RawMessage
	if err := e.decode(&asked); err != nil {
		return err
	}
	var result container.ExecCreateResponse
	if err := e.call(ctx, http.MethodPost, pathOf(m.Container, "/exec"), asked, &result); err != nil {
		return err
	}
	return e.answer(http.StatusCreated, container.ExecCreateResponse{ID: m.ID + result.ID})
}

func passOnExec(ctx context.Context, q *request) error {
	containerID, execID := q.name[:len(q.name)/2], q.name[len(q.name)/2:]
	m, err := findContainer(q.Store, q.projectID, containerID)
	if err != nil || !spec.IsID(execID) {
		return spec.NotFound("exec instance", q.name)
	}
	return q.engineOf(m.MachineID).relay(ctx, execID, nil)
}
