package admission

import (
	"cmp"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/option"
)

// chooseOptions gives a new cluster the options in its spec. Its disks must have their size.
func chooseOptions(cl *model.Cluster, k model.ClusterKind, spec model.ClusterCreateSpec) error {
	if err := option.Apply(k, cl, spec.ClusterOptions); err != nil {
		return err
	}
	return CheckDiskLimit(cl.DataDiskLimitGB, DiskSize(k, cl))
}

// DiskSize returns the size of a cluster's largest data disks.
func DiskSize(k model.ClusterKind, cl *model.Cluster) (sizeGB int) {
	for _, r := range k.Roles {
		sizeGB = max(sizeGB, r.DataDiskGB)
	}
	return cmp.Or(cl.DataDiskGB, sizeGB)
}

// CheckDiskLimit refuses a limit that the disks already exceed.
func CheckDiskLimit(limitGB, sizeGB int) error {
	if limitGB == 0 || limitGB >= sizeGB {
		return nil
	}
	return model.Errorf(model.CodeInvalidEntity, "dataDiskLimitGb must be at least %d, the size of the disks (was %d)", sizeGB, limitGB).
		WithAction("raise it, or set it to 0 to keep the disks from growing")
}
