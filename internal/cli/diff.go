package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest/local"
)

// errDifferent means that "diff" has printed differences.
var errDifferent = errors.New("the files differ from the server")

// fileFlags choose the files of "diff" and "apply".
type fileFlags struct {
	paths                          []string
	prune, adopt, forget, askHosts bool
}

func (f *fileFlags) define(flags *pflag.FlagSet) {
	flags.StringArrayVarP(&f.paths, "file", "f", nil, "read this `FILE`, the files in this directory, or - for standard input (can be repeated)")
	flags.BoolVar(&f.prune, "prune", false, "also delete what these files have created and no longer describe")
	flags.BoolVar(&f.adopt, "adopt", false, "count the objects in these files as created by them, so that --prune can delete them later")
}

// filePlan is the server's plan for some files.
type filePlan struct {
	*types.FilePlan
	files   *local.Set
	request types.FileSet
}

// plan asks the server also if the files have problems, so that the user learns of all at once.
func (f *fileFlags) plan(ctx context.Context, s *session, api *client.Client) (*filePlan, error) {
	if len(f.paths) == 0 {
		return nil, usagef("--file is required")
	}
	if f.prune && f.forget {
		return nil, usagef("--prune and --forget exclude each other")
	}
	if f.adopt && f.forget {
		return nil, usagef("--adopt and --forget exclude each other")
	}
	files, err := local.Loader{Stdin: s.env.Stdin, Getenv: s.env.Getenv}.Load(ctx, f.paths)
	switch {
	case err != nil:
		return nil, err
	case len(files.Objects)+len(files.Problems) == 0:
		return nil, withAction(errors.New("the files describe no object; nothing was changed"), "check the path; a directory needs files that end in .yaml, .yml or .json")
	case f.prune && files.Unnamed && slices.Contains(f.paths, local.Stdin):
		return nil, usagef("--prune with standard input needs a document of kind Set, which names the set")
	}
	p := &filePlan{files: files, request: files.Request("")}
	if f.prune && len(files.Problems) == 0 {
		p.request.Mode = types.ModePrune
	} else if f.forget {
		p.request.Mode = types.ModeForget
	}
	p.request.AskHosts, p.request.Adopt = f.askHosts, f.adopt
	if err := p.ask(ctx, api); err != nil {
		return nil, err
	}
	if err := p.problems(); err != nil {
		return nil, err
	}
	for _, warning := range p.warnings() {
		_, _ = fmt.Fprintln(s.env.Stderr, "Warning:", warning)
	}
	return p, nil
}

// ask gets the plan, also from a server that is too old to know layouts.
func (p *filePlan) ask(ctx context.Context, api *client.Client) (err error) {
	p.FilePlan, err = api.Files.Plan(ctx, p.request)
	if err != nil && strings.Contains(err.Error(), "layout is not a known field") {
		p.request.Layout = nil
		p.FilePlan, err = api.Files.Plan(ctx, p.request)
	}
	return err
}

func isPruned(c types.ObjectChange) bool { return c.Document == nil && c.Action == types.ActionDelete }

func (p *filePlan) warnings() (all []string) {
	for _, warning := range p.files.Warnings() {
		all = append(all, printable(warning))
	}
	for _, warning := range p.Warnings {
		all = append(all, p.remark(warning))
	}

	if p.files.Unnamed && slices.ContainsFunc(p.Changes, isPruned) {
		all = append(all, "the set has no name, so --prune knows it only by its path and its objects; start new sets with a document of kind Set")
	}
	return all
}

// place returns the file, the line and the field that a remark is about, with a colon after each.
func (p *filePlan) place(r types.Remark) string {
	if r.Document == nil {
		return strings.TrimPrefix(r.Object+": ", ": ")
	}
	return p.files.Objects[*r.Document].File.Errorf(cmp.Or(r.Field, r.Object), "").Error()
}

func (p *filePlan) remark(r types.Remark) string {
	return printable(p.place(r)) + strings.TrimPrefix(notation.Remark(r), r.Field+": ")
}

// problems leaves out what the server says about a value that could not be read.
func (p *filePlan) problems() error {
	lines := slices.Clone(p.files.Problems)
	for _, r := range p.Problems {
		if r.Field == "" || !slices.ContainsFunc(p.files.Problems, func(line string) bool { return strings.HasPrefix(line, p.place(r)) }) {
			lines = append(lines, p.remark(r))
		}
	}
	for _, c := range p.Changes {
		if !isPruned(c) {
			continue
		}
		if doubt := p.files.Doubt(c.Origin.File); doubt != "" {
			lines = append(lines, printable(c.Object+" is not pruned: "+doubt))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fmt.Errorf("the files have %s; nothing was changed\n  %s", model.Count(len(lines), "problem"), strings.Join(lines, "\n  "))
}

func (p *filePlan) differs() bool {
	return slices.ContainsFunc(p.Changes, func(c types.ObjectChange) bool { return len(c.Steps) > 0 || c.DecidesDeletion })
}

func init() { register(forEveryone, diffCommand) }

func diffCommand(s *session) *cobra.Command {
	var flags fileFlags
	var skipHosts bool
	c := &cobra.Command{
		Use: "diff", Short: "Show what applying files would do", Args: args(0, 0),
		Long: `Show each change that "pleiad apply" would make, what users would notice of it, and its effect
on quotas. Also show where the objects' VMs differ on their hosts. Nothing is changed.

The exit code is 0 if everything matches, 5 if something differs, also in what a later deletion would do,
and 1 if the files cannot be applied.`,
		Example: "  pleiad diff -f production/",
	}
	c.RunE = s.run(func(ctx context.Context, api *client.Client, _ []string) error {
		flags.askHosts = !skipHosts
		p, err := flags.plan(ctx, s, api)
		if err != nil {
			return err
		}
		if err := s.out.printPlan(p.FilePlan); err != nil || !p.differs() && len(p.OnHosts) == 0 {
			return err
		}
		return errDifferent
	})
	flagGroup(c, ownFlags, func(f *pflag.FlagSet) {
		flags.define(f)
		f.BoolVar(&skipHosts, "skip-hosts", false, "do not ask the hosts about their VMs")
	})
	return c
}

var actionSigns = map[types.ChangeAction]string{types.ActionCreate: "+", types.ActionUpdate: "~", types.ActionReplace: "-/+", types.ActionDelete: "-"}

// printPlan gives scripts a line for each step.
func (p *printer) printPlan(plan *types.FilePlan) error {
	if p.format.structured() {
		return p.printDocument(plan)
	}
	p.printHostDifferences(plan.OnHosts)
	counts := map[types.ChangeAction]int{}
	for _, c := range plan.Changes {
		if c.Action == types.ActionRelease {
			p.say("= %s leaves the set, and stays as it is", c.Object)
		}
		switch {
		case len(c.Steps) > 0:
			counts[c.Action]++
			p.printChange(c)
		case c.DecidesDeletion:
			counts[types.ActionUpdate]++
			p.printChange(c)
		case len(c.Record) > 0:
			p.say("= %s: %s", c.Object, oneLine(strings.Join(c.Record, "; ")))
		}
	}
	for _, object := range plan.Leftovers {
		p.say("? %s was created by this set, but is no longer in its files; --prune deletes it", object)
	}

	if len(counts) == 0 {
		p.say("No changes in %s.", model.Count(plan.Unchanged, "object"))
		return nil
	}
	for i, q := range plan.Quotas {
		if i == 0 || plan.Quotas[i-1].Project != q.Project {
			p.say("\nQuota of project %s:", q.Project)
		}
		p.say("%s", strings.TrimSuffix(fmt.Sprintf("    %s: %.10g -> %.10g of %.10g %s", q.Key, q.Before, q.After, q.Limit, q.Unit), " COUNT"))
	}
	p.say("\nPlan %s: %d to create, %d to update, %d to replace, %d to delete, %d unchanged.", plan.ID,
		counts[types.ActionCreate], counts[types.ActionUpdate], counts[types.ActionReplace], counts[types.ActionDelete], plan.Unchanged)
	return nil
}

func (p *printer) printChange(c types.ObjectChange) {
	p.say("%s %s", cmp.Or(actionSigns[c.Action], actionSigns[types.ActionUpdate]), c.Object)
	for _, change := range c.Record {
		if p.format == formatBare && len(c.Steps) == 0 {
			_, _ = fmt.Fprintf(p.w, "%s\t%s\tnone\t%s\n", c.Action, oneLine(c.Object), oneLine(change))
		}
		p.say("    %s", oneLine(change))
	}
	for _, change := range c.Drift {
		p.say("    since the last apply: %s", oneLine(change))
	}
	var shown []string
	for _, step := range c.Steps {
		if p.format == formatBare {
			_, _ = fmt.Fprintf(p.w, "%s\t%s\t%s\t%s\n", c.Action, oneLine(c.Object), step.Effect, oneLine(step.Summary))
		}
		p.say("    %s", oneLine(notation.Step(step)))
		for _, d := range step.Differences {
			if line := notation.Difference(d); !slices.Contains(shown, line) {
				shown = append(shown, line)
				p.say("        %s", line)
			}
		}
		for _, line := range notation.Losses(step.Losses, step.Notes) {
			p.say("        %s", line)
		}
	}
}

func (p *printer) printHostDifferences(all []types.HostDifference) {
	for i, d := range all {
		if i == 0 || all[i-1].Object != d.Object {
			p.say("! %s", d.Object)
		}
		text := oneLine(fmt.Sprintf("%s on host %s: %s is %s instead of %s", d.VM, d.Host, d.Property, d.Found, d.Recorded))
		if p.format == formatBare {
			_, _ = fmt.Fprintf(p.w, "host\t%s\tnone\t%s\n", oneLine(d.Object), text)
		}
		p.say("    %s", text)
	}
	if len(all) > 0 {
		p.say("Applying does not undo changes on hosts; see /manual/use/drift on the server.\n")
	}
}
