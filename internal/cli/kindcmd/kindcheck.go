package kindcmd

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/kinds"
)

func kindCheck(s *kit.Session) *cobra.Command {
	var renderTo string
	c := &cobra.Command{
		Use: "check DIRECTORY", Short: "Check a kind and simulate its lifecycle", Args: kit.Args(1, 1),
		Long: `Validate a kind's folder, and take a simulated cluster of that kind through its lifecycle:
creation, access, resizing, the loss of nodes, an upgrade, new certificates, backup and restore.

The command renders the templates and reads the scripts, but runs none of them. A warning is
about something that is probably a mistake. It needs no server, no network and no root.`,
		Example:           "  pleiad kind check ./broker\n  pleiad kind check ./broker --render -",
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs),
		RunE: func(_ *cobra.Command, args []string) error {
			if renderTo == "-" && s.Out.Format != kit.FormatTable {
				return kit.Usagef("--render - cannot be combined with output for scripts; name a directory")
			}
			report, files := stageReport{out: s.Out}, renderedFiles{}
			k, err := checkKind(s, args[0], report.add, files)
			if err := errors.Join(err, files.show(s.Out, renderTo)); err != nil {
				return err
			}
			if s.Out.Format.Structured() {
				return s.Out.PrintDocument(report.stages)
			}
			s.Out.Say("\nThe kind %s passed. Only a real cluster shows whether its scripts work.", k.Type())
			return nil
		},
	}
	c.Flags().StringVar(&renderTo, "render", "", "`DIRECTORY` for the files of each role's first node, with made-up secrets; - prints them")
	return c
}

// checkKind validates a folder and plays its lifecycle. It fills files, also if it fails.
func checkKind(s *kit.Session, dir string, report func(simulation.Stage), files renderedFiles) (*declared.Kind, error) {
	k, err := loadKind(s.Env.Stderr, dir, report)
	if err != nil {
		return nil, err
	}
	var invalid error
	rehearsal := simulation.Rehearsal{Kind: k, Invitation: k.SampleInvitation(), StartsOver: k.StartsOver}
	rehearsal.CheckEnvironment = func(env model.ClientEnvironment) error {
		return clustercmd.CheckEnvironment(convert.To[types.ClientEnvironment](env))
	}
	rehearsal.Watch = func(role string, step plan.Step) {
		if invalid == nil {
			invalid = files.add(k, role, step)
		}
	}
	for stage, err := range rehearsal.Stages() {
		switch {
		case err != nil:
			return nil, stageError(stage, err)
		case invalid != nil:
			return nil, kit.WithAction(stageError(stage, invalid), fmt.Sprintf(`see the file with "pleiad kind check %s --render -"`, pathWord(dir)))
		}
		report(stage)
	}
	return k, nil
}

// stageReport prints each stage as it ends, unless the output is one document.
type stageReport struct {
	out    *kit.Printer
	stages []simulation.Stage
}

func (r *stageReport) add(stage simulation.Stage) {
	r.stages = append(r.stages, stage)
	state := "ok"
	if stage.Skipped {
		state = "skipped"
	}
	if r.out.Format == kit.FormatBare {
		fmt.Fprintf(r.out.W, "%s\t%s\t%s\n", state, stage.Name, kit.OneLine(stage.Result))
	}
	r.out.Say("%-7s  %-18s  %s", state, stage.Name, kit.OneLine(stage.Result))
}

// stageError leaves out the action of a kind's error, which is meant for a real cluster.
func stageError(stage simulation.Stage, err error) error {
	message := err.Error()
	if cause := (*model.Error)(nil); errors.As(err, &cause) {
		message = cause.Message
	}
	return fmt.Errorf("%s: %s", strings.TrimSpace(stage.Name+" "+stage.Result), message)
}

// loadKind validates a folder, and reports all mistakes in it together.
func loadKind(warnings io.Writer, dir string, report func(simulation.Stage)) (*declared.Kind, error) {
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return nil, kit.WithAction(fmt.Errorf("%s is a file, and a kind is a folder", dir), "name the folder that has kind.yaml; unpack an archive first")
	}
	folder := os.DirFS(dir)
	if _, err := folderfile.Find(folder, "kind.yaml"); errors.Is(err, fs.ErrNotExist) {
		return nil, kit.WithAction(fmt.Errorf("%s is not a folder with a kind.yaml", dir), `write one with "pleiad kind init"`)
	}
	k, definitionErr := kinds.Load(folder)
	if definitionErr == nil {
		definitionErr = lintKind(warnings, k, folder)
	}
	recipe, recipeErr := checkRecipe(dir)
	if err := errors.Join(definitionErr, recipeErr); err != nil {
		return nil, fmt.Errorf("the folder %s has mistakes:\n%s", dir, distinctLines(err.Error()))
	}
	report(
		simulation.Stage{Name: "definition", Result: fmt.Sprintf("type %s, with the roles %s", k.Type(), clustercmd.NodeRoleNames(convert.To[types.ClusterKind](k.Describe()), ", "))},
	)
	report(recipe)
	report(simulation.Stage{Name: "scripts", Result: "their syntax is valid"})
	return k, nil
}

// distinctLines drops repeated lines: the check of the recipe reads the definition too.
func distinctLines(text string) string {
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		if !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}
