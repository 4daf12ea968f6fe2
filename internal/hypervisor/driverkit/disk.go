package driverkit

import "github.com/pleiad/pleiad/internal/model"

// MustGrow reports whether a disk is smaller than wanted. It refuses to shrink a disk.
func MustGrow(size, wanted int64) (bool, error) {
	if size > wanted {
		return false, model.Errorf(model.CodeUnsupported, "the disk has %d MB and cannot shrink to %d MB", size>>20, wanted>>20).
			WithAction("choose a larger capacity")
	}
	return size < wanted, nil
}

// OnlyDetached returns the error for an operation that a host cannot do on an attached disk.
func OnlyDetached(who, verb string) error {
	return model.Errorf(model.CodeUnsupported, "%s cannot %s a disk while it is attached", who, verb).
		WithAction("detach the disk, or stop the pods that use it")
}

// OnlyStopped returns the error of a host that cannot back up a running VM.
func OnlyStopped(who string) error {
	return model.Errorf(model.CodeUnsupported, "%s cannot back up the disks of a VM while it runs", who).
		WithAction("stop it with 'pleiad vm stop VM', and try again")
}
