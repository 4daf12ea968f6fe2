package kit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/model"
)

// Destructive is a request that may destroy something. Only the server decides what.
type Destructive struct {
	// Action says what the request does, such as "delete pool batch".
	Action string
	Send   func(*client.Client) (*types.Task, error)
}

// After sends the request once ask has agreed. Those who get the question first see what is lost.
func (d Destructive) After(ctx context.Context, s *Session, api *client.Client, ask func(action string) error) (*types.Task, error) {
	if err := d.ShowLosses(ctx, s, api); err != nil {
		return nil, err
	}
	if err := ask(d.Action); err != nil {
		return nil, err
	}
	return d.Send(api)
}

func (d Destructive) ShowLosses(ctx context.Context, s *Session, api *client.Client) error {
	if !s.Prompt.showsQuestion() {
		return nil
	}

	preview, err := api.Preview(ctx, d.Send)
	switch {
	case err == nil && preview.Refusal != nil:
		return preview.Refusal
	case err == nil:
		printLosses(s, preview)
	case !IsOldServer(err): // the question follows in any case
		fmt.Fprintf(s.Prompt.Out, "Warning: the server cannot say what this destroys: %v\n", err)
	}
	return nil
}

func IsOldServer(err error) bool { return errors.Is(err, types.ErrorOf(types.CodeNotFound)) }

// AskingIfNeeded is for a request that often destroys nothing. It asks only at a terminal, because scripts have never had to answer.
func (d Destructive) AskingIfNeeded(ctx context.Context, s *Session, api *client.Client) (*types.Task, error) {
	if s.Prompt.AssumeYes {
		return d.Send(api)
	}

	preview, err := d.preview(ctx, api)
	switch attended := s.Prompt.showsQuestion() && isTerminal(s.Prompt.in); {
	case attended && err != nil:
		return nil, err
	case attended && len(preview.Losses) > 0:
		printLosses(s, preview)
		if err := s.Prompt.askToConfirm(d.Action); err != nil {
			return nil, err
		}
	case err == nil && preview.LosesData():
		printLosses(s, preview)
		s.Prompt.warnUnasked(d.Action)
	}
	return d.Send(api)
}

// ConfirmingDataLoss is for a request that asks only if it loses data, but then like a deletion, also in a script.
func (d Destructive) ConfirmingDataLoss(ctx context.Context, s *Session, api *client.Client) (*types.Task, error) {
	preview, err := d.preview(ctx, api)
	if err != nil {
		return nil, err
	}

	if preview.LosesData() && !s.Prompt.AssumeYes {
		printLosses(s, preview)
		if err := s.Prompt.ConfirmDataLoss(d.Action); err != nil {
			return nil, err
		}
	}
	return d.Send(api)
}

// preview returns the server's refusal as an error. A server that has no previews gives an empty one.
func (d Destructive) preview(ctx context.Context, api *client.Client) (*types.ChangePreview, error) {
	preview, err := api.Preview(ctx, d.Send)
	switch {
	case IsOldServer(err):
		return &types.ChangePreview{}, nil
	case err == nil && preview.Refusal != nil:
		return nil, preview.Refusal
	}
	return preview, err
}

func printLosses(s *Session, p *types.ChangePreview) {
	var lines []string
	if len(p.Losses) > 0 && p.Project != "" {
		lines = append(lines, "Project "+p.Project)
	}

	if lines = append(lines, notation.Losses(p.Losses, p.Notes)...); len(lines) > 0 {
		fmt.Fprintln(s.Prompt.Out, Printable(strings.Join(lines, "\n")))
	}
}

// sayUndo names the command that undoes a task, if there is one.
func sayUndo(p *Printer, t types.Task, cluster string) {
	var backup, deleted, at string
	for _, step := range t.Steps {
		deleted = cmp.Or(deleted, step.Options[types.OptionUndo])
		at = cmp.Or(at, step.Options[types.OptionUndoTime])
		if step.Operation == types.StepLastBackup {
			backup = step.Options[types.OptionBackup]
		}
	}

	switch {
	case deleted != "" && t.State == types.TaskCompleted:
		p.Say("To undo the deletion, run \"pleiad deleted restore %s\"", deleted)
	case at != "":
		p.Say("To undo the restore, run \"pleiad cluster backup restore %s --time %s\"", cluster, at)
	case backup == "":
	case t.Operation == model.OpRestoreData && t.Entity.Kind == "vm":
		p.Say("To undo the restore, run \"pleiad vm backup restore %s\"", backup)
	case t.Operation == model.OpRestoreData:
		p.Say("To get the former contents back, run \"pleiad disk backup restore %s\"", backup)
	case t.Operation == model.OpDeleteCluster:
		p.Say("To get its data back, run \"pleiad cluster create --from-backup %s --name %s\"", backup, cluster)
	default:
		p.Say("To undo the restore, run \"pleiad cluster backup restore %s\"", backup)
	}
}
