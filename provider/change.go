package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/client"
	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/manifest/local"
)

// change is the server's plan for one document.
type change struct {
	// ObjectChange is empty if there is nothing to do, or if the plan has problems.
	api.ObjectChange
	client.Apply
	document manifest.Document
}

// plan gives each object a set of its own, because a provider does not learn which resources belong together.
func (n noun) plan(ctx context.Context, a attributes, mode api.FileMode) (*change, error) {
	d, err := n.document(a)
	if err != nil {
		return nil, err
	}
	if image, ok := d.(*manifest.Image); ok && mode == "" {
		if err := local.DescribeImage(ctx, ".", image); err != nil {
			return nil, err
		}
	}
	c := &change{document: d}
	c.Set = api.FileSet{Name: fmt.Sprintf("terraform-%.6x", sha256.Sum256([]byte(d.Key().Folded()))), Documents: []string{manifest.Encode(d)}, Mode: mode}
	if c.Plan, err = n.client.Files.Plan(ctx, c.Set); err != nil {
		return nil, err
	}
	if len(c.Plan.Changes) > 0 {
		c.ObjectChange = c.Plan.Changes[0]
	}
	return c, nil
}

// soundPlan is like plan, and returns the plan's problems as an error.
func (n noun) soundPlan(ctx context.Context, a attributes, mode api.FileMode) (*change, error) {
	c, err := n.plan(ctx, a, mode)
	if err == nil && len(c.Plan.Problems) > 0 {
		return c, errors.New(remarks(c.Plan.Problems))
	}
	return c, err
}

// forget removes the server's record of a resource, and leaves its object as it is.
func (n noun) forget(ctx context.Context, state attributes) error {
	c, err := n.soundPlan(ctx, state, api.ModeForget)
	if err != nil {
		return err
	}
	return c.run(ctx, n.client)
}

func remarks(all []api.Remark) string {
	lines := make([]string, len(all))
	for i, r := range all {
		lines[i] = strings.TrimPrefix(notation.Remark(r), r.Field+": ")
		if key, _, _ := strings.Cut(r.Field, "."); key != "" {
			lines[i] = nameOf(key) + r.Field[len(key):] + ": " + lines[i]
		}
	}
	return strings.Join(lines, "\n")
}

// run makes the change. Afterwards ObjectID is set if the object exists, also after an error.
func (c *change) run(ctx context.Context, server *client.Client) error {
	c.Progress = func(_ api.ObjectChange, _ api.PlanStep, t api.Task) { c.ObjectID = t.Entity.ID }
	c.Upload = func(ctx context.Context, _ int) (*api.Task, error) {
		image := c.document.(*manifest.Image)
		file, err := local.OpenImage(".", image)
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }() // it is only read
		return server.Images.Create(ctx, image.Name, image.Replication(), file)
	}
	err := c.Run(ctx, server)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return errors.New(`the time is up, but the server continues its task; see "pleiad task list", and allow more in the block timeouts`)
	}
	return err
}
