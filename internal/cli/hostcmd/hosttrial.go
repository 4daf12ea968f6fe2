package hostcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

// trialChecks has the name under which a report shows each step of a trial.
var trialChecks = map[string]string{
	model.StepTrialImage:    "trial: image",
	model.StepTrialStart:    "trial: start",
	model.StepTrialReport:   "trial: report",
	model.StepTrialDisk:     "trial: disk",
	model.StepTrialFloating: "trial: floating address",
	model.StepTrialDelete:   "trial: deletion",
}

// trialFlags are those of "host check" that ask for a trial node.
type trialFlags struct {
	wanted                bool
	image, subnet, flavor string
}

func (t *trialFlags) add(f *pflag.FlagSet) {
	f.BoolVar(&t.wanted, "trial", false, "also run a real node on the host, and delete it")
	f.StringVar(&t.image, "image", "", "`ID|NAME` of the trial's node image (default: one that the host can run)")
	f.StringVar(&t.subnet, "subnet", "", "`ID|NAME` of the trial's subnet (default: one on the host)")
	f.StringVar(&t.flavor, "flavor", "", "`FLAVOR` of the trial node (default: that of a control plane node)")
}

func (t *trialFlags) validate(args []string) error {
	switch {
	case !t.wanted && t.image+t.subnet+t.flavor != "":
		return kit.Usagef("--image, --subnet and --flavor need --trial")
	case t.wanted && len(args) == 0:
		return kit.Usagef(`--trial needs the name of a registered host; register a new one with "pleiad host create" first`)
	}

	return nil
}

func (t *trialFlags) spec(ctx context.Context, s *kit.Session) (types.HostTrialSpec, error) {
	spec := types.HostTrialSpec{Flavor: t.flavor}
	if t.image != "" {
		found, err := nouns.Images.Resolve(ctx, s, t.image)
		if err != nil {
			return spec, err
		}
		spec.ImageID = found.ID
	}

	if t.subnet != "" {
		found, err := nouns.Subnets.Resolve(ctx, s, t.subnet)
		if err != nil {
			return spec, err
		}
		spec.SubnetID = found.ID
	}

	return spec, nil
}

// Trial runs a trial node on a host, and returns a finding for each step that has run. It asks first if the trial
// has a cost, which is that of the host's check.
func Trial(
	ctx context.Context, s *kit.Session, api *client.Client, host kit.Ref, cost string, spec types.HostTrialSpec,
) ([]types.Finding, error) {
	if spec.AcceptCost = cost != ""; spec.AcceptCost {
		if err := s.Prompt.ConfirmCost(cost); err != nil {
			return nil, err
		}
	}

	started, err := api.Hosts.Try(ctx, host.ID, spec)
	if err != nil {
		return nil, err
	}

	task, err := s.Tasks.Watch(ctx, *started, "Trying host "+host.Name)
	if errors.Is(err, kit.ErrInterrupted) {
		return nil, stopTrial(ctx, api, task.ID, err)
	}

	return trialFindings(task), err
}

// stopTrial cancels a trial after an interrupt. If it cannot, the server runs the trial to its end.
func stopTrial(ctx context.Context, api *client.Client, taskID string, interrupt error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()

	deletion, err := api.Tasks.Cancel(ctx, taskID)
	if err != nil {
		return interrupt
	}

	return fmt.Errorf(`%w; the server is deleting the trial node, follow that with "pleiad task monitor %s"`, kit.ErrInterrupted, deletion.ID)
}

func trialFindings(task types.Task) (findings []types.Finding) {
	for _, step := range task.Steps {
		f := types.Finding{Check: trialChecks[step.Operation], Severity: types.SeverityOK, Message: step.Progress}
		switch {
		case len(step.Errors) > 0:
			cause := step.Errors[0]
			f.Severity, f.Message, f.Action, f.Log = types.SeverityError, cause.Message, cause.Action, strings.TrimSpace(cause.Data["log"])
		case len(step.Warnings) > 0:
			warning := step.Warnings[0]
			f.Severity, f.Message, f.Action = types.SeverityWarning, f.Message+", but "+warning.Message, warning.Action
		case step.State != types.TaskCompleted:
			continue
		}
		findings = append(findings, f)
	}

	return findings
}
