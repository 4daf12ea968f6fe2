package filecmd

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
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest/local"
)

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
func (f *fileFlags) plan(ctx context.Context, s *kit.Session, api *client.Client) (*filePlan, error) {
	if len(f.paths) == 0 {
		return nil, kit.Usagef("--file is required")
	}
	if f.prune && f.forget {
		return nil, kit.Usagef("--prune and --forget exclude each other")
	}
	if f.adopt && f.forget {
		return nil, kit.Usagef("--adopt and --forget exclude each other")
	}
	files, err := local.Loader{Stdin: s.Env.Stdin, Getenv: s.Env.Getenv}.Load(ctx, f.paths)
	switch {
	case err != nil:
		return nil, err
	case len(files.Objects)+len(files.Problems) == 0:
		return nil, kit.WithAction(errors.New("the files describe no object; nothing was changed"), "check the path; a directory needs files that end in .yaml, .yml or .json")
	case f.prune && files.Unnamed && slices.Contains(f.paths, local.Stdin):
		return nil, kit.Usagef("--prune with standard input needs a document of kind Set, which names the set")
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
		_, _ = fmt.Fprintln(s.Env.Stderr, "Warning:", warning)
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
		all = append(all, kit.Printable(warning))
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
	return kit.Printable(p.place(r)) + strings.TrimPrefix(notation.Remark(r), r.Field+": ")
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
			lines = append(lines, kit.Printable(c.Object+" is not pruned: "+doubt))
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

func init() { kit.Register(kit.ForEveryone, diffCommand) }

func diffCommand(s *kit.Session) *cobra.Command {
	var flags fileFlags
	var skipHosts bool
	c := &cobra.Command{
		Use: "diff", Short: "Show what applying files would do", Args: kit.Args(0, 0),
		Long: `Show each change that "pleiad apply" would make, what users would notice of it, and its effect
on quotas. Also show where the objects' VMs differ on their hosts. Nothing is changed.

The exit code is 0 if everything matches, 5 if something differs, also in what a later deletion would do,
and 1 if the files cannot be applied.`,
		Example: "  pleiad diff -f production/",
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
		flags.askHosts = !skipHosts
		p, err := flags.plan(ctx, s, api)
		if err != nil {
			return err
		}
		if err := printPlan(s.Out, p.FilePlan); err != nil || !p.differs() && len(p.OnHosts) == 0 {
			return err
		}
		return kit.ErrDifferent
	})
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		flags.define(f)
		f.BoolVar(&skipHosts, "skip-hosts", false, "do not ask the hosts about their VMs")
	})
	return c
}

var actionSigns = map[types.ChangeAction]string{types.ActionCreate: "+", types.ActionUpdate: "~", types.ActionReplace: "-/+", types.ActionDelete: "-"}

// printPlan gives scripts a line for each step.
func printPlan(p *kit.Printer, plan *types.FilePlan) error {
	if p.Format.Structured() {
		return p.PrintDocument(plan)
	}
	printHostDifferences(p, plan.OnHosts)
	counts := map[types.ChangeAction]int{}
	for _, c := range plan.Changes {
		if c.Action == types.ActionRelease {
			p.Say("= %s leaves the set, and stays as it is", c.Object)
		}
		switch {
		case len(c.Steps) > 0:
			counts[c.Action]++
			printChange(p, c)
		case c.DecidesDeletion:
			counts[types.ActionUpdate]++
			printChange(p, c)
		case len(c.Record) > 0:
			p.Say("= %s: %s", c.Object, kit.OneLine(strings.Join(c.Record, "; ")))
		}
	}
	for _, object := range plan.Leftovers {
		p.Say("? %s was created by this set, but is no longer in its files; --prune deletes it", object)
	}

	if len(counts) == 0 {
		p.Say("No changes in %s.", model.Count(plan.Unchanged, "object"))
		return nil
	}
	for i, q := range plan.Quotas {
		if i == 0 || plan.Quotas[i-1].Project != q.Project {
			p.Say("\nQuota of project %s:", q.Project)
		}
		p.Say("%s", strings.TrimSuffix(fmt.Sprintf("    %s: %.10g -> %.10g of %.10g %s", q.Key, q.Before, q.After, q.Limit, q.Unit), " COUNT"))
	}
	p.Say("\nPlan %s: %d to create, %d to update, %d to replace, %d to delete, %d unchanged.", plan.ID,
		counts[types.ActionCreate], counts[types.ActionUpdate], counts[types.ActionReplace], counts[types.ActionDelete], plan.Unchanged)
	return nil
}

func printChange(p *kit.Printer, c types.ObjectChange) {
	p.Say("%s %s", cmp.Or(actionSigns[c.Action], actionSigns[types.ActionUpdate]), c.Object)
	for _, change := range c.Record {
		if p.Format == kit.FormatBare && len(c.Steps) == 0 {
			_, _ = fmt.Fprintf(p.W, "%s\t%s\tnone\t%s\n", c.Action, kit.OneLine(c.Object), kit.OneLine(change))
		}
		p.Say("    %s", kit.OneLine(change))
	}
	for _, change := range c.Drift {
		p.Say("    since the last apply: %s", kit.OneLine(change))
	}
	var shown []string
	for _, step := range c.Steps {
		if p.Format == kit.FormatBare {
			_, _ = fmt.Fprintf(p.W, "%s\t%s\t%s\t%s\n", c.Action, kit.OneLine(c.Object), step.Effect, kit.OneLine(step.Summary))
		}
		p.Say("    %s", kit.OneLine(notation.Step(step)))
		for _, d := range step.Differences {
			if line := notation.Difference(d); !slices.Contains(shown, line) {
				shown = append(shown, line)
				p.Say("        %s", line)
			}
		}
		for _, line := range notation.Losses(step.Losses, step.Notes) {
			p.Say("        %s", line)
		}
	}
}

func printHostDifferences(p *kit.Printer, all []types.HostDifference) {
	for i, d := range all {
		if i == 0 || all[i-1].Object != d.Object {
			p.Say("! %s", d.Object)
		}
		text := kit.OneLine(fmt.Sprintf("%s on host %s: %s is %s instead of %s", d.VM, d.Host, d.Property, d.Found, d.Recorded))
		if p.Format == kit.FormatBare {
			_, _ = fmt.Fprintf(p.W, "host\t%s\tnone\t%s\n", kit.OneLine(d.Object), text)
		}
		p.Say("    %s", text)
	}
	if len(all) > 0 {
		p.Say("Applying does not undo changes on hosts; see /manual/use/drift on the server.\n")
	}
}
