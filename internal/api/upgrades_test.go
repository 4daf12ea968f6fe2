package api

import (
	"context"
	"fmt"
	"io"

	"github.com/pleiad/pleiad/internal/model"
)

// fakeUpgrades is the fake of Upgrades and SBOMs.
type fakeUpgrades struct{ *calls }

func (f fakeUpgrades) CheckUpgrade(_ context.Context, id string, s model.ClusterUpgradeCheckSpec) (*model.Task, error) {
	return f.record("CheckUpgrade " + id + " " + s.NewImageID)
}

func (f fakeUpgrades) RollOutImage(_ context.Context, id string, s model.ImageRolloutSpec) (*model.Task, error) {
	return f.record(fmt.Sprint("RollOutImage ", id, " ", s.Parallel))
}

func (fakeUpgrades) ExportSBOM(_ context.Context, id string, w io.Writer) error {
	_, err := io.WriteString(w, id)
	return err
}
