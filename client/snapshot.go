package client

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client/types"
)

// Snapshot has the objects that the caller may see in all projects, by their kind.
type Snapshot map[string][]Seen[json.RawMessage]

// Seen is an object of a Snapshot, with the figures that the server keeps for it.
type Seen[T any] struct {
	Object T `json:"object"`
	// Reserved is what the VMs and disks on a host have reserved.
	Reserved *types.Capacity `json:"reserved,omitempty"`
}

// Snapshot gets all objects of some kinds, such as cluster or vm, in one request. Of tasks, it has
// the running and the recent ones. Only ctx limits the call.
func (c *Client) Snapshot(ctx context.Context, kinds ...string) (Snapshot, error) {
	kinds = slices.Compact(slices.Sorted(slices.Values(kinds)))
	body, err := c.download(ctx, at("events")+"?"+url.Values{"kinds": {strings.Join(kinds, ",")}}.Encode())
	if err != nil {
		return nil, err
	}
	defer body.Close()

	all, missing := Snapshot{}, kinds
	for lines := bufio.NewReader(body); len(missing) > 0; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return nil, fmt.Errorf("read the objects of kind %s: %w", missing[0], err)
		}
		data, isData := bytes.CutPrefix(line, []byte("data:"))
		if !isData {
			continue
		}

		var event struct { // other events than objects have none of these fields
			Kind   string                  `json:"kind"`
			Put    []Seen[json.RawMessage] `json:"put"`
			Synced bool                    `json:"synced"`
		}
		if err := json.Unmarshal(data, &event); err != nil {
			return nil, fmt.Errorf("read the objects of kind %s: %w", missing[0], err)
		}

		all[event.Kind] = append(all[event.Kind], event.Put...)
		if event.Synced {
			missing = slices.DeleteFunc(missing, func(kind string) bool { return kind == event.Kind })
		}
	}

	delete(all, "")
	return all, nil
}

// SeenIn decodes the objects of one kind.
func SeenIn[T any](s Snapshot, kind string) ([]Seen[T], error) {
	all := make([]Seen[T], len(s[kind]))
	for i, seen := range s[kind] {
		all[i].Reserved = seen.Reserved
		if err := json.Unmarshal(seen.Object, &all[i].Object); err != nil {
			return nil, fmt.Errorf("read an object of kind %s: %w", kind, err)
		}
	}
	return all, nil
}
