package filecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

func init() { kit.Register(kit.ForEveryone, applyCommand) }

func applyCommand(s *kit.Session) *cobra.Command {
	var flags fileFlags
	var reviewed string
	c := &cobra.Command{
		Use: "apply", Short: "Create and change objects so that they match files", Args: kit.Args(0, 0),
		Long: `Make the changes that "pleiad diff" shows, and wait for them. After an interruption or a failure,
run the same command again.

A change that loses data needs your answer or --yes, also with --non-interactive.`,
		Example: `  pleiad apply -f production/
  pleiad apply -f production/ --prune --plan 5f0c2a9be1d34c77`,
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
		p, err := flags.plan(ctx, s, api)
		if err != nil {
			return err
		}
		if err := printPlan(s.Out, p.FilePlan); err != nil {
			return err
		}
		if c.Flags().Changed("plan") && !strings.EqualFold(reviewed, p.ID) {
			return stalePlan(reviewed)
		}
		if err := p.confirm(ctx, s.Prompt, api); err != nil {
			return err
		}
		return p.apply(ctx, s, api)
	})
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		flags.define(f)
		f.BoolVar(&flags.forget, "forget", false, "change no object, and stop reporting where these differ from files")
		f.StringVar(&reviewed, "plan", "", "change nothing unless the plan still has this `ID` from \"pleiad diff\"")
	})
	return c
}

func stalePlan(id string) error {
	return types.Errorf(types.CodePlanStale, "the files or their objects have changed since the plan %q; nothing was changed", model.Clip(id)).
		WithAction("review the changes again, and apply the new plan")
}

// confirm asks before data is lost. The answer can take long, so it then checks that the plan still holds.
func (p *filePlan) confirm(ctx context.Context, prompt *kit.Prompter, api *client.Client) error {
	var losing []string
	for _, c := range p.Changes {
		if slices.ContainsFunc(c.Steps, func(s types.PlanStep) bool { return s.Effect == types.EffectDataLoss }) {
			losing = append(losing, c.Object)
		}
	}
	action := "destroy data of " + kit.OneLine(strings.Join(losing, ", "))
	switch {
	case len(losing) == 0, prompt.AssumeYes:
		return nil
	case !prompt.Interactive:
		return kit.Usagef("not confirmed: use --yes to %s", action)
	}
	if err := prompt.Confirm(action); err != nil {
		return err
	}
	again, err := api.Files.Plan(ctx, p.request)
	if err == nil && (again.ID != p.ID || len(again.Problems) > 0) {
		return stalePlan(p.ID)
	}
	return err
}

func (p *filePlan) apply(ctx context.Context, s *kit.Session, api *client.Client) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	start, progress := time.Now(), &applyLog{display: s.Progress, last: map[string]string{}}
	upload := func(ctx context.Context, document int) (*types.Task, error) {
		o := p.files.Objects[document]
		image := o.Document.(*manifest.Image)
		path, err := userfile.Path(o.Dir, image.File)
		if err != nil {
			return nil, err
		}
		return s.Upload(path, func(body io.Reader) (*types.Task, error) {
			return api.Images.Create(ctx, image.Name, image.Replication(), body)
		})
	}
	switch err := (client.Apply{Set: p.request, Plan: p.FilePlan, Upload: upload, Progress: progress.show}).Run(ctx, api); {
	case err != nil && ctx.Err() != nil:
		return kit.WithAction(fmt.Errorf("%w; the tasks that have started are still running", kit.ErrInterrupted), "apply the files again to continue")
	case err != nil: // as text, because the report would show only the first of several causes
		return kit.WithAction(errors.New(err.Error()), "remove the cause, and apply the files again to continue")
	case p.differs():
		s.Out.Say("Applied in %s.", kit.DurationText(time.Since(start)))
	}
	return nil
}

// applyLog prints a line whenever one of several tasks gets further.
type applyLog struct {
	display *kit.ProgressDisplay

	mu   sync.Mutex
	last map[string]string // by task
}

func (l *applyLog) show(c types.ObjectChange, step types.PlanStep, t types.Task) {
	state := "started"
	if i := slices.IndexFunc(t.Steps, func(s types.Step) bool { return kit.StepMessage(s) != "" }); i >= 0 {
		state = kit.StepMessage(t.Steps[i])
	}
	switch took := kit.DurationText(kit.BetweenMillis(t.QueuedTime, t.EndTime)); t.State {
	case types.TaskCompleted:
		state = "done in " + took
	case types.TaskError:
		state = fmt.Sprintf("failed after %s; see \"pleiad task show %s\"", took, t.ID)
	default:
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	last, known := l.last[t.ID]
	if l.display.Quiet || state == last || known && state == "started" {
		return
	}
	l.last[t.ID] = state
	_, _ = fmt.Fprintln(l.display.W, kit.OneLine(c.Object+": "+step.Summary+": "+state))
}
