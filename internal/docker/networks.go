package docker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"slices"

	"github.com/moby/moby/api/types/network"
	"github.com/opencontainers/go-digest"

	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// maxNetworks is how many networks a project can create. They cost no quota.
const maxNetworks = 100

func networksOf(q *request) ([]*spec.Network, error) {
	p, err := store.Lookup(q.Store, store.Projects, q.projectID, model.CodeProjectNotFound)
	if err != nil {
		return nil, err
	}
	return append(spec.BuiltInNetworks(p), inProject(q.Store, networks, q.projectID)...), nil
}

func findNetwork(q *request, text string) (*spec.Network, error) {
	all, err := networksOf(q)
	if err != nil {
		return nil, err
	}
	return pick(all, "network", text, func(n *spec.Network) (string, string) { return n.ID, n.Name })
}

// findOwnNetwork refuses the built-in networks.
func findOwnNetwork(q *request, text string) (*spec.Network, error) {
	n, err := findNetwork(q, text)
	if err == nil && spec.IsBuiltIn(n.Name) {
		return nil, model.Errorf(model.CodeAccessForbidden, "%s is a pre-defined network, and cannot be changed", n.Name).
			WithAction("create a network of your own with 'docker network create'")
	}
	return n, err
}

// resolveNetworks gives memberships the names and the ids of their networks. A request can name one network in both ways.
func resolveNetworks(q *request, asked []spec.Membership) (all []spec.Membership, _ error) {
	for _, m := range asked {
		n, err := findOwnNetwork(q, m.Network)
		if errors.Is(err, model.ErrorOf(model.CodeNotFound)) { // the status 404 would make the client pull the image
			return nil, spec.Invalid("network %s not found", model.Clip(m.Network)).WithAction("create it with 'docker network create'")
		} else if err != nil {
			return nil, err
		}
		m.Network, m.NetworkID = n.Name, n.ID
		if i := slices.IndexFunc(all, func(other spec.Membership) bool { return other.NetworkID == n.ID }); i >= 0 {
			all[i].Aliases, all[i].Links = slices.Concat(all[i].Aliases, m.Aliases), slices.Concat(all[i].Links, m.Links)
			continue
		}
		all = append(all, m)
	}
	return all, nil
}

// checkNetworksExist keeps the networks from being removed before a transaction commits.
func checkNetworksExist(tx *store.Tx, all []spec.Membership) error {
	for _, m := range all {
		if _, err := networks.Get(tx, m.NetworkID); errors.Is(err, store.ErrNotFound) {
			return spec.Conflict("network %s has just been removed", m.Network)
		} else if err != nil {
			return err
		}
	}
	return nil
}

func listNetworks(_ context.Context, q *request) error {
	f, err1 := q.filters("id", "name", "label", "driver", "scope", "type", "dangling")
	known, err2 := networksOf(q)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	all, users := []network.Summary{}, members(q.Store, q.projectID)
	for _, n := range known {
		if described := n.Describe(users); spec.NetworkMeets(described, f) {
			all = append(all, network.Summary{Network: described.Network})
		}
	}
	return q.answer(http.StatusOK, all)
}

func inspectNetwork(_ context.Context, q *request) error {
	n, err := findNetwork(q, q.name)
	if err != nil {
		return err
	}
	return q.answer(http.StatusOK, n.Describe(members(q.Store, q.projectID)))
}

func createNetwork(ctx context.Context, q *request) error {
	var asked network.CreateRequest
	if err := q.decode(&asked); err != nil {
		return err
	}
	q.describe(asked.Name)
	if err := spec.CheckNetwork(asked); err != nil {
		return err
	}
	n := &spec.Network{ID: digest.FromString(rand.Text()).Encoded(), ProjectID: q.projectID, Name: asked.Name, CreatedTime: q.Now(), Labels: asked.Labels}
	err := q.writer.Update(ctx, func(tx *store.Tx) error {
		if named(tx, networks, q.projectID, n.Name) != nil {
			return spec.Conflict("network with name %s already exists", n.Name)
		}
		if count, err := networks.Count(tx, store.Query{Index: "projectId", Value: q.projectID}); err != nil || count >= maxNetworks {
			return cmp.Or[error](err, model.Errorf(model.CodeQuotaError, "the project already has the maximum of %d networks", maxNetworks).
				WithAction("run 'docker network prune'"))
		}
		return networks.Put(tx, n)
	})
	if err != nil {
		return err
	}
	return q.answer(http.StatusCreated, network.CreateResponse{ID: n.ID})
}

func removeNetwork(ctx context.Context, q *request) error {
	n, err := findOwnNetwork(q, q.name)
	if err == nil {
		q.describe(n.Name)
		err = deleteNetwork(ctx, q, n)
	}
	if err != nil {
		return err
	}
	return q.answer(http.StatusNoContent, nil)
}

func deleteNetwork(ctx context.Context, q *request, n *spec.Network) error {
	return q.writer.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		// The count makes the transaction conflict with new containers, without depending on each old one.
		if _, err := containers.Count(tx, store.Query{Index: "projectId", Value: q.projectID}); err != nil {
			return err
		}
		for _, m := range members(q.Store, q.projectID) {
			if m.In(n.ID) != nil {
				return model.Errorf(model.CodeAccessForbidden, "network %s has active endpoints, such as container %s", n.Name, m.Name).
					WithAction("remove or disconnect its containers first")
			}
		}
		return store.IgnoreNotFound(networks.Delete(tx, n.ID))
	})
}

func pruneNetworks(ctx context.Context, q *request) error {
	_, prunable, err := pruneFilter(q)
	if err != nil {
		return err
	}
	report := network.PruneReport{NetworksDeleted: []string{}}
	for _, n := range inProject(q.Store, networks, q.projectID) {
		if prunable(n.Labels, n.CreatedTime) && deleteNetwork(ctx, q, n) == nil {
			report.NetworksDeleted = append(report.NetworksDeleted, n.Name)
		}
	}
	return q.answer(http.StatusOK, report)
}

func connectNetwork(ctx context.Context, q *request) error {
	var asked network.ConnectRequest
	if err := q.decode(&asked); err != nil {
		return err
	}
	return changeMembership(ctx, q, asked.Container, func(c *spec.Container, n *spec.Network) error { return c.Join(n, asked.EndpointConfig) })
}

func disconnectNetwork(ctx context.Context, q *request) error {
	var asked network.DisconnectRequest
	if err := q.decode(&asked); err != nil {
		return err
	}
	return changeMembership(ctx, q, asked.Container, (*spec.Container).Leave)
}

func changeMembership(ctx context.Context, q *request, containerName string, change func(*spec.Container, *spec.Network) error) error {
	n, err1 := findOwnNetwork(q, q.name)
	m, err2 := findContainer(q.Store, q.projectID, containerName)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	q.describe(n.Name + " and " + m.Name)
	err := edit(ctx, q.writer, m.MachineID, func(tx *store.Tx, c *spec.Container) error {
		if err := change(c, n); err != nil {
			return err
		}
		return checkNetworksExist(tx, c.Networks)
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	_ = awaitNetwork(ctx, q, m.MachineID) // a machine that is down applies the change when it is back
	return q.answer(http.StatusOK, nil)
}
