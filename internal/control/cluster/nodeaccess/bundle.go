package nodeaccess

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/base/logtext"
	"github.com/pleiad/pleiad/internal/control/cluster/servicing"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

//go:embed system.sh
var systemScript string

// Limits of a support bundle.
const (
	bundleNodes   = 50
	bundleLines   = 10000
	bundleFile    = 8 << 20 // bytes
	bundleWorkers = 8
	bundleTimeout = 30 * time.Second // for each file
)

var errFileFull = fmt.Errorf("the rest was left out, because the file has reached %d MiB", bundleFile>>20)

// Collector receives the files of a support bundle, one call at a time.
type Collector interface {
	Add(path string, content []byte) error
	// Miss records why a file is missing or incomplete.
	Miss(path string, cause error)
}

// Collect fetches the logs of a cluster's nodes. It fails only if the collector does, not if a node does.
func (s *Service) Collect(ctx context.Context, clusterID string, into Collector) error {
	in, err := servicing.Inspect(s.Core, clusterID)
	if err != nil {
		return err
	}
	nodes := slices.Clone(in.Nodes)
	slices.SortStableFunc(nodes, func(a, b kind.Node) int { return cmp.Compare(rank(in, a), rank(in, b)) })
	if len(nodes) > bundleNodes {
		into.Miss("nodes", model.Errorf(model.CodeRequestTooLarge, "the bundle has the logs of only %d of %d nodes", bundleNodes, len(nodes)).
			WithAction("read the others with 'pleiad node logs NODE'"))
		nodes = nodes[:bundleNodes]
	}

	var collecting sync.Mutex
	deliver := func(path string, content []byte, cause error) error {
		collecting.Lock()
		defer collecting.Unlock()
		if cause != nil {
			into.Miss(path, cause)
		}
		if len(content) == 0 {
			return nil
		}
		return into.Add(path, content)
	}
	workers, ctx := errgroup.WithContext(ctx)
	workers.SetLimit(bundleWorkers)
	for _, n := range nodes {
		workers.Go(func() error {
			r := reader{Service: s, node: n, files: in.Services[n.VM.ID].LogFiles, secrets: newSecrets(s.Store, in.View)}
			return r.collect(ctx, deliver)
		})
	}
	return workers.Wait()
}

// rank puts the nodes first that say most about a problem.
func rank(in servicing.Inspection, n kind.Node) int {
	switch {
	case n.VM.Pool == "" || n.VM.Pool == model.ServiceGroup:
		return 0
	case in.Services[n.VM.ID].Problem != "":
		return 1
	}
	return 2
}

// collect gives up on a node that does not answer, so that it costs only one timeout.
func (r reader) collect(ctx context.Context, deliver func(path string, content []byte, cause error) error) error {
	folder := "nodes/" + r.node.VM.Name
	content, err := gather(ctx, func(ctx context.Context, emit func(string) error) error {
		_, _, err := r.run(ctx, []string{"sh", "-c", systemScript}, new(logtext.Lines), emit)
		return err
	})
	if err != nil && len(content) == 0 {
		return deliver(folder, nil, err)
	}
	if err := deliver(folder+"/system.txt", content, err); err != nil {
		return err
	}
	for _, unit := range append([]string{""}, slices.Sorted(maps.Keys(r.files))...) {
		content, err := gather(ctx, func(ctx context.Context, emit func(string) error) error {
			return r.readLog(ctx, model.NodeLogQuery{Unit: unit, Lines: bundleLines}, emit)
		})
		if err := deliver(folder+"/"+cmp.Or(unit, "journal")+".log", content, err); err != nil {
			return err
		}
	}
	return nil
}

// gather returns what read emits within the limits of one file, also after an error.
func gather(ctx context.Context, read func(context.Context, func(string) error) error) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, bundleTimeout)
	defer cancel()
	var content bytes.Buffer
	err := read(ctx, func(text string) error {
		if content.WriteString(text); content.Len() > bundleFile {
			return errFileFull
		}
		return nil
	})
	switch {
	case errors.Is(err, errFileFull):
		err = model.Errorf(model.CodeRequestTooLarge, "%v", err).WithAction("read it with 'pleiad node logs NODE'")
	case errors.Is(err, context.DeadlineExceeded):
		err = model.Errorf(model.CodeNodeNotReporting, "the node did not send the file within %s", bundleTimeout).WithAction("read it with 'pleiad node logs NODE'")
	}
	return content.Bytes(), err
}
