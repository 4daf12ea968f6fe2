package cli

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

// destructive is a request that may destroy something. Only the server decides what.
type destructive struct {
	// action says what the request does, such as "delete pool batch".
	action string
	send   func(*client.Client) (*types.Task, error)
}

// after sends the request once ask has agreed. Those who get the question first see what is lost.
func (d destructive) after(ctx context.Context, s *session, api *client.Client, ask func(action string) error) (*types.Task, error) {
	if err := d.showLosses(ctx, s, api); err != nil {
		return nil, err
	}
	if err := ask(d.action); err != nil {
		return nil, err
	}
	return d.send(api)
}

func (d destructive) showLosses(ctx context.Context, s *session, api *client.Client) error {
	if !s.prompt.showsQuestion() {
		return nil
	}

	preview, err := api.Preview(ctx, d.send)
	switch {
	case err == nil && preview.Refusal != nil:
		return preview.Refusal
	case err == nil:
		printLosses(s, preview)
	case !isOldServer(err): // the question follows in any case
		fmt.Fprintf(s.prompt.out, "Warning: the server cannot say what this destroys: %v\n", err)
	}
	return nil
}

func isOldServer(err error) bool { return errors.Is(err, types.ErrorOf(types.CodeNotFound)) }

// askingIfNeeded is for a request that often destroys nothing. It asks only at a terminal, because scripts have never had to answer.
func (d destructive) askingIfNeeded(ctx context.Context, s *session, api *client.Client) (*types.Task, error) {
	if s.prompt.assumeYes {
		return d.send(api)
	}

	preview, err := d.preview(ctx, api)
	switch attended := s.prompt.showsQuestion() && isTerminal(s.prompt.in); {
	case attended && err != nil:
		return nil, err
	case attended && len(preview.Losses) > 0:
		printLosses(s, preview)
		if err := s.prompt.askToConfirm(d.action); err != nil {
			return nil, err
		}
	case err == nil && preview.LosesData():
		printLosses(s, preview)
		s.prompt.warnUnasked(d.action)
	}
	return d.send(api)
}

// confirmingDataLoss is for a request that asks only if it loses data, but then like a deletion, also in a script.
func (d destructive) confirmingDataLoss(ctx context.Context, s *session, api *client.Client) (*types.Task, error) {
	preview, err := d.preview(ctx, api)
	if err != nil {
		return nil, err
	}

	if preview.LosesData() && !s.prompt.assumeYes {
		printLosses(s, preview)
		if err := s.prompt.confirmDataLoss(d.action); err != nil {
			return nil, err
		}
	}
	return d.send(api)
}

// preview returns the server's refusal as an error. A server that has no previews gives an empty one.
func (d destructive) preview(ctx context.Context, api *client.Client) (*types.ChangePreview, error) {
	preview, err := api.Preview(ctx, d.send)
	switch {
	case isOldServer(err):
		return &types.ChangePreview{}, nil
	case err == nil && preview.Refusal != nil:
		return nil, preview.Refusal
	}
	return preview, err
}

func printLosses(s *session, p *types.ChangePreview) {
	var lines []string
	if len(p.Losses) > 0 && p.Project != "" {
		lines = append(lines, "Project "+p.Project)
	}

	if lines = append(lines, notation.Losses(p.Losses, p.Notes)...); len(lines) > 0 {
		fmt.Fprintln(s.prompt.out, printable(strings.Join(lines, "\n")))
	}
}

// sayUndo names the command that undoes a task, if there is one.
func sayUndo(p *printer, t types.Task, cluster string) {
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
		p.say("To undo the deletion, run \"pleiad deleted restore %s\"", deleted)
	case at != "":
		p.say("To undo the restore, run \"pleiad cluster backup restore %s --time %s\"", cluster, at)
	case backup == "":
	case t.Operation == model.OpRestoreData && t.Entity.Kind == "vm":
		p.say("To undo the restore, run \"pleiad vm backup restore %s\"", backup)
	case t.Operation == model.OpRestoreData:
		p.say("To get the former contents back, run \"pleiad disk backup restore %s\"", backup)
	case t.Operation == model.OpDeleteCluster:
		p.say("To get its data back, run \"pleiad cluster create --from-backup %s --name %s\"", backup, cluster)
	default:
		p.say("To undo the restore, run \"pleiad cluster backup restore %s\"", backup)
	}
}
