package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/kinds"
)

const syntaxTimeout = 30 * time.Second

func kindCheck(s *session) *cobra.Command {
	return &cobra.Command{
		Use: "check DIRECTORY", Short: "Check a kind and simulate its lifecycle", Args: args(1, 1),
		Long: `Validate a kind's folder, and take a simulated cluster of that kind through its lifecycle:
creation, access, resizing, the loss of nodes, an upgrade, new certificates, backup and restore.

The command renders the templates and checks the syntax of the scripts, but runs none of them.
It needs no server, no network and no root.`,
		Example:           "  pleiad kind check ./broker",
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs),
		RunE: func(c *cobra.Command, args []string) error {
			report := stageReport{out: s.out}
			k, err := loadKind(c.Context(), args[0], &report)
			if err != nil {
				return err
			}
			rehearsal := simulation.Rehearsal{Kind: k, Invitation: k.SampleInvitation(), StartsOver: k.StartsOver, CheckEnvironment: checkEnvironment}
			for stage, err := range rehearsal.Stages() {
				if err != nil {
					return stageError(stage, err)
				}
				report.add(stage)
			}
			if s.out.format.structured() {
				return s.out.printDocument(report.stages)
			}
			s.out.say("\nThe kind %s passed. Only a real cluster shows whether its scripts work.", k.Type())
			return nil
		},
	}
}

// stageReport prints each stage as it ends, unless the output is one document.
type stageReport struct {
	out    *printer
	stages []simulation.Stage
}

func (r *stageReport) add(stage simulation.Stage) {
	r.stages = append(r.stages, stage)
	state := "ok"
	if stage.Skipped {
		state = "skipped"
	}
	if r.out.format == formatBare {
		fmt.Fprintf(r.out.w, "%s\t%s\t%s\n", state, stage.Name, oneLine(stage.Result))
	}
	r.out.say("%-7s  %-18s  %s", state, stage.Name, oneLine(stage.Result))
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
func loadKind(ctx context.Context, dir string, report *stageReport) (*declared.Kind, error) {
	folder := os.DirFS(dir)
	if _, err := folderfile.Find(folder, "kind.yaml"); errors.Is(err, fs.ErrNotExist) {
		return nil, withAction(fmt.Errorf("%s is not a folder with a kind.yaml", dir), `write one with "pleiad kind init"`)
	}
	definition, err := kinds.Definition(folder)
	if err != nil {
		return nil, err
	}
	k, definitionErr := declared.Load(definition)
	recipe, recipeErr := checkRecipe(dir)
	scripts, scriptsErr := checkScripts(ctx, definition)
	if err := errors.Join(definitionErr, recipeErr, scriptsErr); err != nil {
		return nil, fmt.Errorf("the folder %s has mistakes:\n%s", dir, distinctLines(err.Error()))
	}
	report.add(simulation.Stage{Name: "definition", Result: fmt.Sprintf("type %s, with the roles %s", k.Type(), nodeRoleNames(k.Describe(), ", "))})
	report.add(recipe)
	report.add(scripts)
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

// shellComplaint matches the first message of dash, bash and BusyBox about their standard input.
var shellComplaint = regexp.MustCompile(`^\S+: (?:line )?(\d+): (.*)`)

// checkScripts lets this machine's shells parse the scripts.
func checkScripts(ctx context.Context, definition map[string]string) (simulation.Stage, error) {
	ctx, cancel := context.WithTimeout(ctx, syntaxTimeout)
	defer cancel()
	stage := simulation.Stage{Name: "scripts", Result: "their syntax is valid"}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(definition)) {
		if !strings.HasPrefix(name, "scripts/") {
			continue
		}
		shell := shellOf(name, definition)
		parse := exec.CommandContext(ctx, shell, "-n")
		parse.Stdin = strings.NewReader(definition[name])
		output, err := parse.CombinedOutput()
		switch complaint := shellComplaint.FindSubmatch(output); {
		case err == nil:
		case errors.Is(err, exec.ErrNotFound):
			stage.Skipped, stage.Result = true, "this machine has no "+shell
		case complaint != nil:
			errs = append(errs, fmt.Errorf("%s:%s: %s", name, complaint[1], complaint[2]))
		default:
			errs = append(errs, fmt.Errorf("%s:1: %s -n: %w: %s", name, shell, err, oneLine(string(output))))
		}
	}
	return stage, errors.Join(errs...)
}

// shellOf returns the shell that reads a script on a node: bash if its first line says so, or if
// such a script includes it.
func shellOf(name string, definition map[string]string) string {
	for other, text := range definition {
		first, _, _ := strings.Cut(text, "\n")
		isBash := strings.HasPrefix(first, "#!") && strings.Contains(first, "bash")
		if isBash && (other == name || strings.Contains(text, ". "+name+"\n")) {
			return "bash"
		}
	}
	return "sh"
}
