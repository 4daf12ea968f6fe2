package ironic

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// bootObstacle returns why Ironic would deploy the default node image to a machine that then does not boot, or nil.
// That is no defect, because an image for hardware, or an operator's template, may boot there.
func (m machine) bootObstacle() *model.Finding {
	obstacle := func(what, action string) *model.Finding {
		return &model.Finding{
			Message: fmt.Sprintf("machine %s has %s, with which the default node image does not boot", m.title(), what),
			Action:  "build the image with --hardware and boot with UEFI, or " + fmt.Sprintf(action, m.UUID) + "; " + seeGuide,
		}
	}

	switch {
	case hasSoftwareRAID(m.TargetRAIDConfig), hasSoftwareRAID(m.RAIDConfig):
		return obstacle("software RAID", "run 'baremetal node unset %s --target-raid-config' and the clean step raid.delete_configuration")
	case m.secureBoot:
		return obstacle("Secure Boot on", "run 'baremetal node secure boot off %s'")
	}

	return nil
}

func hasSoftwareRAID(config map[string]any) bool {
	disks, _ := config["logical_disks"].([]any)

	return slices.ContainsFunc(disks, func(disk any) bool {
		fields, _ := disk.(map[string]any)
		return fields["controller"] == "software"
	})
}

// byPreference puts the machines first on which any image boots, and then those that have waited longest.
func byPreference(a, b machine) int {
	rank := map[bool]int{true: 0, false: 1}

	return cmp.Or(
		cmp.Compare(rank[a.bootObstacle() == nil], rank[b.bootObstacle() == nil]),
		a.ProvisionUpdatedAt.Compare(b.ProvisionUpdatedAt),
	)
}
