package cli

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/wizard"
)

// setupTerminal implements wizard.Terminal.
type setupTerminal struct {
	prompt *prompter
	out    *printer
	stderr io.Writer
}

func (t setupTerminal) Interactive() bool { return t.prompt.interactive }

func (t setupTerminal) Ask(questions ...wizard.Question) error {
	for _, q := range questions {
		err := t.prompt.ask(question{flag: q.Flag, prompt: q.Prompt, value: q.Value, fallback: q.Fallback, optional: q.Optional})
		if err != nil {
			return err
		}
	}
	return nil
}

func (t setupTerminal) Pick(heading string, values []string) (string, error) {
	return t.prompt.pick(heading, values)
}

func (t setupTerminal) OfferRetry(failure error) error {
	if errors.Is(failure, errInterrupted) {
		return failure
	}
	d := describeError(failure)
	d.write(t.stderr)
	const question = "Try again [y/n]? "
	if again, unanswered := t.prompt.yesNo(question, question); unanswered != nil || !again {
		return errors.New("the setup is not complete")
	}
	return nil
}

func (t setupTerminal) Say(format string, args ...any) { t.out.say(format, args...) }

func (t setupTerminal) Hint(line string) {
	if t.out.format == formatTable {
		t.Warn(line)
	}
}

func (t setupTerminal) Warn(line string) { fmt.Fprintln(t.stderr, line) }

// setupProgress implements wizard.Progress.
type setupProgress struct{ *taskWaiter }

func (p setupProgress) Await(ctx context.Context, task types.Task) (string, error) {
	done, err := p.follow(ctx, task, task.EntityName)
	if err != nil {
		return "", err
	}
	p.out.say("%s", outcomeText(done))
	return done.Entity.ID, nil
}

func (p setupProgress) Follow(ctx context.Context, task types.Task, label string) error {
	_, err := p.follow(ctx, task, label)
	return err
}

func (p setupProgress) Meter(r io.Reader, label string, size int64) (io.Reader, func()) {
	return p.progress.newMeter(r, label, size)
}
