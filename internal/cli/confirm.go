package cli

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/term"
)

// confirm asks before something is lost. action says what will happen, e.g. "delete pool batch". As in Photon, a script
// with --non-interactive or JSON output goes on without --yes. JSON alone is no answer if a person can give one.
func (p *prompter) confirm(action string) error {
	if p.assumeYes || !p.canAsk() {
		return nil
	}
	return p.askToConfirm(action)
}

func (p *prompter) canAsk() bool { return p.interactive || p.structured && isTerminal(p.in) }

// showsQuestion reports whether confirm prints its question. An answer from a pipe gets none.
func (p *prompter) showsQuestion() bool { return !p.assumeYes && p.canAsk() && !p.piped() }

// confirmDataLoss is confirm for the data of databases and volumes, and for backups. It warns a script without --yes.
func (p *prompter) confirmDataLoss(action string) error {
	if !p.assumeYes && !p.canAsk() {
		p.warnUnasked(action)
	}
	return p.confirm(action)
}

func (p *prompter) warnUnasked(action string) {
	fmt.Fprintf(p.out, "Warning: nobody was asked, and this will %s. Pass --yes to confirm that in scripts.\n", action)
}

// confirmDeletion is confirm for the deletions that Photon had too. Its scripts read JSON, and expect no question
// also if they were started at a terminal.
func (p *prompter) confirmDeletion(action string) error {
	if p.structured && !isTerminal(p.stdout) {
		return nil
	}
	return p.confirm(action)
}

func (p *prompter) askToConfirm(action string) error {
	yes, err := p.yesNo("This will "+action+".\nAre you sure [y/n]? ", "Are you sure [y/n]? ")
	if errors.Is(err, errNoAnswer) {
		return usagef("not confirmed: use --yes to %s", action)
	}
	if err == nil && !yes {
		return errCancelled
	}
	return err
}

func isTerminal(stream any) bool {
	f, isFile := stream.(*os.File)
	return isFile && term.IsTerminal(int(f.Fd()))
}
