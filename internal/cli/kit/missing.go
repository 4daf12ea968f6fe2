package kit

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/lookup"
)

// missingText lists steps of the setup, each with its command or else its action.
func missingText(steps []types.SetupStep) string {
	return Joined(steps, "\n", func(step types.SetupStep) string {
		return ListEntry(step.Message, cmp.Or(step.Command, step.Action))
	})
}

// ListEntry returns a problem with its remedy on the next line.
func ListEntry(problem, remedy string) string {
	if remedy == "" {
		return "  - " + OneLine(problem)
	}
	return "  - " + OneLine(problem) + "\n      " + OneLine(remedy)
}

// setupAdvice is for those who can take all steps.
const setupAdvice = `run these commands, or let "pleiad setup" lead you through them`

// MayOperate reports whether the server showed the caller the steps of an operator.
func MayOperate(status *types.SetupStatus) bool {
	return lookup.SetupStep(status, types.SetupHost).ID != ""
}

// SayMissing tells a person what a first cluster still needs.
func (s *Session) SayMissing(ctx context.Context, api *client.Client) {
	if s.Out.Format != FormatTable {
		return
	}
	status, err := api.SetupStatus(ctx, "")
	if err != nil { // servers of earlier releases have no such list
		s.Log.Logger().Warn("cannot ask what is missing", "error", err)
		return
	}
	if missing := status.Missing(); len(missing) > 0 {
		s.Out.Say("\nThe setup is not complete:\n%s", missingText(missing))
		if MayOperate(status) {
			s.Out.Say("Next: %s", setupAdvice)
		}
	}
}

// errNoneVisible means that the user can see no tenant, or no project.
var errNoneVisible = errors.New("you can see none")

// ExplainMissing replaces the error about an absent tenant or project with everything that a
// cluster of a type needs.
func ExplainMissing(ctx context.Context, api *client.Client, clusterType string, cause error) error {
	if !errors.Is(cause, errNoneVisible) {
		return cause
	}
	status, err := api.SetupStatus(ctx, string(types.ClusterTypeOf(clusterType)))
	if err != nil || status.Ready {
		return cause
	}
	return notReady(status)
}

// notReady returns the error for an installation that cannot create a cluster.
func notReady(status *types.SetupStatus) error {
	var needed []types.SetupStep
	for _, step := range status.Missing() {
		if step.ID != types.SetupAdministrator {
			needed = append(needed, step)
		}
	}
	err := fmt.Errorf("a cluster cannot be created yet:\n%s", missingText(needed))
	if MayOperate(status) {
		return WithAction(err, setupAdvice)
	}
	return err
}
