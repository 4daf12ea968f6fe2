package docker

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/moby/moby/api/types/container"
	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
)

// maxAsked is how many machines a list asks at once.
const maxAsked = 32

// engineFilters depend on the state of a container, which only its Engine knows.
var engineFilters = []string{"status", "health", "exited", "is-task"}

func listContainers(ctx context.Context, q *request) error {
	f, err := q.filters(append([]string{"id", "name", "label", "ancestor", "network", "volume", "before", "since"}, engineFilters...)...)
	if err != nil {
		return err
	}
	chosen, err := filterContainers(q, f)
	if err != nil {
		return err
	}
	limit, _ := strconv.Atoi(q.query.Get("limit"))
	all, err := summarize(ctx, q, chosen, f, q.flag("all") || limit > 0)
	if err != nil {
		return err
	}
	if limit > 0 {
		all = all[:min(len(all), limit)]
	}
	return q.answer(http.StatusOK, all)
}

// filterContainers applies the filters that records can answer.
func filterContainers(q *request, f spec.Filters) ([]spec.Member, error) {
	index, err := q.images.Index(q.projectID)
	if err != nil {
		return nil, err
	}
	times := map[string]int64{}
	for _, name := range slices.Concat(slices.Collect(maps.Keys(f["before"])), slices.Collect(maps.Keys(f["since"]))) {
		m, err := findContainer(q.Store, q.projectID, name)
		if err != nil {
			return nil, err
		}
		times[name] = m.CreatedTime
	}
	return slices.DeleteFunc(created(q.Store, q.projectID), func(m spec.Member) bool {
		isOf := func(name string) bool {
			img := index.Find(name)
			return name == m.Image || img != nil && img.ID == m.ImageID
		}
		inTime := f.Any("before", func(name string) bool { return m.CreatedTime < times[name] }) &&
			f.Any("since", func(name string) bool { return m.CreatedTime > times[name] })
		return !inTime || !f.Any("ancestor", isOf) || !m.Meets(f)
	}), nil
}

// summarize asks the machines of containers. It leaves out those that engineFilters do, and without all, those that do not run.
func summarize(ctx context.Context, q *request, of []spec.Member, f spec.Filters, all bool) ([]container.Summary, error) {
	found := make([][]container.Summary, len(of))
	var asking errgroup.Group
	asking.SetLimit(maxAsked)
	for i, m := range of {
		asking.Go(func() (err error) {
			found[i], err = askMachine(ctx, q, m, f, all)
			return err
		})
	}
	err := asking.Wait()
	return append([]container.Summary{}, slices.Concat(found...)...), err
}

// askMachine returns at most one entry. A machine that does not answer must not hide the others, so its entry says that.
func askMachine(ctx context.Context, q *request, m spec.Member, f spec.Filters, all bool) ([]container.Summary, error) {
	const timeout = 15 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	query := url.Values{"all": {strconv.FormatBool(all)}, "size": q.query["size"], "filters": {f.Only(engineFilters...)}}
	var listed []container.Summary
	err := q.engineOf(m.MachineID).call(ctx, http.MethodGet, "/containers/json?"+query.Encode(), nil, &listed)
	if refusal, ok := errors.AsType[*engineError](err); ok && refusal.status == http.StatusBadRequest {
		return nil, err // a filter has an invalid value
	}
	if err != nil && f.Only(engineFilters...) == "{}" && named(q.Store, containers, q.projectID, m.Name) != nil {
		listed = []container.Summary{{ID: m.ID, State: container.StateDead, Status: "Unknown (" + model.AsError(unreachable(err)).Message + ")"}}
	}
	if i := slices.IndexFunc(listed, func(s container.Summary) bool { return s.ID == m.ID }); i >= 0 {
		return []container.Summary{m.Summary(listed[i])}, nil
	}
	return nil, nil
}

func pruneContainers(ctx context.Context, q *request) error {
	_, prunable, err := pruneFilter(q)
	if err != nil {
		return err
	}
	all := slices.DeleteFunc(created(q.Store, q.projectID), func(m spec.Member) bool { return !prunable(m.Labels, m.CreatedTime) })
	removed := make([]string, len(all))
	var removing errgroup.Group
	removing.SetLimit(maxAsked)
	for i, m := range all {
		removing.Go(func() error {
			if remove(ctx, q.engineOf(m.MachineID), m.Container, false) == nil { // the Engine refuses while it runs
				removed[i] = m.ID
			}
			return nil
		})
	}
	_ = removing.Wait() // none fails
	return q.answer(http.StatusOK, container.PruneReport{ContainersDeleted: slices.DeleteFunc(removed, func(id string) bool { return id == "" })})
}

// pruneFilter returns the filters, and the test for those that all prunes have. others are the further ones that the caller knows.
func pruneFilter(q *request, others ...string) (spec.Filters, func(labels map[string]string, createdTime int64) bool, error) {
	f, err := q.filters(append(others, "label", "label!", "until")...)
	if err != nil {
		return nil, nil, err
	}
	until, err := f.Until(q.Clock())
	return f, func(labels map[string]string, createdTime int64) bool {
		return createdTime <= until && f.HasLabels(labels)
	}, err
}
