package cli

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
	return joined(steps, "\n", func(step types.SetupStep) string {
		return listEntry(step.Message, cmp.Or(step.Command, step.Action))
	})
}

// listEntry returns a problem with its remedy on the next line.
func listEntry(problem, remedy string) string {
	if remedy == "" {
		return "  - " + oneLine(problem)
	}
	return "  - " + oneLine(problem) + "\n      " + oneLine(remedy)
}

// setupAdvice is for those who can take all steps.
const setupAdvice = `run these commands, or let "pleiad setup" lead you through them`

// mayOperate reports whether the server showed the caller the steps of an operator.
func mayOperate(status *types.SetupStatus) bool {
	return lookup.SetupStep(status, types.SetupHost).ID != ""
}

// sayMissing tells a person what a first cluster still needs.
func (s *session) sayMissing(ctx context.Context, api *client.Client) {
	if s.out.format != formatTable {
		return
	}
	status, err := api.SetupStatus(ctx, "")
	if err != nil { // servers of earlier releases have no such list
		s.log.logger().Warn("cannot ask what is missing", "error", err)
		return
	}
	if missing := status.Missing(); len(missing) > 0 {
		s.out.say("\nThe setup is not complete:\n%s", missingText(missing))
		if mayOperate(status) {
			s.out.say("Next: %s", setupAdvice)
		}
	}
}

// errNoneVisible means that the user can see no tenant, or no project.
var errNoneVisible = errors.New("you can see none")

// explainMissing replaces the error about an absent tenant or project with everything that a
// cluster of a type needs.
func explainMissing(ctx context.Context, api *client.Client, clusterType string, cause error) error {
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
	if mayOperate(status) {
		return withAction(err, setupAdvice)
	}
	return err
}
