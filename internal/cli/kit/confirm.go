package kit

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/term"
)

// Confirm asks before something is lost. action says what will happen, e.g. "delete pool batch". As in Photon, a script
// with --non-interactive or JSON output goes on without --yes. JSON alone is no answer if a person can give one.
func (p *Prompter) Confirm(action string) error {
	if p.AssumeYes || !p.canAsk() {
		return nil
	}
	return p.askToConfirm(action)
}

func (p *Prompter) canAsk() bool { return p.Interactive || p.structured && isTerminal(p.in) }

// showsQuestion reports whether confirm prints its question. An answer from a pipe gets none.
func (p *Prompter) showsQuestion() bool { return !p.AssumeYes && p.canAsk() && !p.piped() }

// ConfirmDataLoss is confirm for the data of databases and volumes, and for backups. It warns a script without --yes.
func (p *Prompter) ConfirmDataLoss(action string) error {
	if !p.AssumeYes && !p.canAsk() {
		p.warnUnasked(action)
	}
	return p.Confirm(action)
}

// ConfirmCost asks before something costs money or a reboot. A script needs --yes.
func (p *Prompter) ConfirmCost(action string) error {
	if !p.AssumeYes && !p.canAsk() {
		return Usagef("not confirmed: use --yes to %s", action)
	}
	return p.Confirm(action)
}

// Offer asks a person at a terminal about something optional. It takes no answer from a pipe, whose lines are meant for other questions.
func (p *Prompter) Offer(question string) bool {
	if !p.Interactive || !isTerminal(p.in) {
		return false
	}

	yes, err := p.YesNo(question, question)
	return err == nil && yes
}

func (p *Prompter) warnUnasked(action string) {
	fmt.Fprintf(p.Out, "Warning: nobody was asked, and this will %s. Pass --yes to confirm that in scripts.\n", action)
}

// confirmDeletion is confirm for the deletions that Photon had too. Its scripts read JSON, and expect no question
// also if they were started at a terminal.
func (p *Prompter) confirmDeletion(action string) error {
	if p.structured && !isTerminal(p.stdout) {
		return nil
	}
	return p.Confirm(action)
}

func (p *Prompter) askToConfirm(action string) error {
	yes, err := p.YesNo("This will "+action+".\nAre you sure [y/n]? ", "Are you sure [y/n]? ")
	if errors.Is(err, ErrNoAnswer) {
		return Usagef("not confirmed: use --yes to %s", action)
	}
	if err == nil && !yes {
		return ErrCancelled
	}
	return err
}

func isTerminal(stream any) bool {
	f, isFile := stream.(*os.File)
	return isFile && term.IsTerminal(int(f.Fd()))
}
