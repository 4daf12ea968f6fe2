package cli

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/term"
)

// confirm asks before data is lost. action says what will happen, e.g. "restore cluster demo". A script with
// --non-interactive or JSON output goes on without --yes, and gets a warning.
func (p *prompter) confirm(action string) error {
	switch {
	case p.assumeYes:
		return nil
	case p.interactive, p.structured && isTerminal(p.in):
		return p.askToConfirm(action)
	}

	fmt.Fprintf(p.out, "Warning: nobody was asked, and this will %s. Pass --yes to confirm that in scripts.\n", action)
	return nil
}

// confirmDeletion is confirm for the deletions that Photon had too. Its scripts expect neither a question nor a
// warning with --non-interactive or JSON output, also if they were started at a terminal.
func (p *prompter) confirmDeletion(action string) error {
	if p.interactive || p.structured && isTerminal(p.in) && isTerminal(p.stdout) {
		return p.confirm(action)
	}
	return nil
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
