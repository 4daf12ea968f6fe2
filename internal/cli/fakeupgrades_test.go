package cli

import (
	"context"
	"io"

	"github.com/pleiad/pleiad/internal/model"
)

// fakeUpgrades passes every check except one with Harden, and names each rollout after its request.
type fakeUpgrades struct{}

func (fakeUpgrades) CheckUpgrade(_ context.Context, id string, spec model.ClusterUpgradeCheckSpec) (*model.Task, error) {
	task := doneTask(model.OpCheckUpgrade, "cluster", id)
	if spec.Harden {
		cause := model.Errorf(model.CodeStateError, "the disruption budget shop/db allows no eviction")
		task.State, task.Steps = model.TaskError, []model.Step{{Operation: "CHECK_UPGRADE", State: model.TaskError, Errors: []model.Error{*cause}}}
	}
	return task, nil
}

func (fakeUpgrades) RollOutImage(_ context.Context, _ string, spec model.ImageRolloutSpec) (*model.Task, error) {
	return echoTask(spec)
}

func (fakeUpgrades) ExportSBOM(_ context.Context, _ string, w io.Writer) error {
	_, err := io.WriteString(w, `{"bomFormat": "CycloneDX"}`+"\n")
	return err
}
