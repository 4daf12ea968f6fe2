package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/wizard"
)

// setupTerminal implements wizard.Terminal.
type setupTerminal struct {
	prompt *kit.Prompter
	out    *kit.Printer
	stderr io.Writer
}

func (t setupTerminal) Interactive() bool { return t.prompt.Interactive }

func (t setupTerminal) Ask(questions ...wizard.Question) error {
	for _, q := range questions {
		err := t.prompt.Ask(kit.Question{Flag: q.Flag, Prompt: q.Prompt, Value: q.Value, Fallback: q.Fallback, Optional: q.Optional})
		if err != nil {
			return err
		}
	}
	return nil
}

func (t setupTerminal) Pick(heading string, values []string) (string, error) {
	return t.prompt.Pick(heading, values)
}

func (t setupTerminal) OfferRetry(failure error) error {
	if errors.Is(failure, kit.ErrInterrupted) {
		return failure
	}
	d := kit.DescribeError(failure)
	d.Write(t.stderr)
	const question = "Try again [y/n]? "
	if again, unanswered := t.prompt.YesNo(question, question); unanswered != nil || !again {
		return errors.New("the setup is not complete")
	}
	return nil
}

func (t setupTerminal) Say(format string, args ...any) { t.out.Say(format, args...) }

func (t setupTerminal) Hint(line string) {
	if t.out.Format == kit.FormatTable {
		t.Warn(line)
	}
}

func (t setupTerminal) Warn(line string) { fmt.Fprintln(t.stderr, line) }

// setupProgress implements wizard.Progress.
type setupProgress struct{ *kit.TaskWaiter }

func (p setupProgress) Await(ctx context.Context, task types.Task) (string, error) {
	done, err := p.TaskWaiter.Follow(ctx, task, task.EntityName)
	if err != nil {
		return "", err
	}
	p.Out.Say("%s", kit.OutcomeText(done))
	return done.Entity.ID, nil
}

func (p setupProgress) Follow(ctx context.Context, task types.Task, label string) error {
	_, err := p.TaskWaiter.Follow(ctx, task, label)
	return err
}

func (p setupProgress) Meter(r io.Reader, label string, size int64) (io.Reader, func()) {
	return p.Progress.NewMeter(r, label, size)
}
