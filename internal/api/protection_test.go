package api

import (
	"context"
	"fmt"
	"net/http"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

type fakeProtection struct{ *calls }

func (fakeProtection) CheckEnforced(context.Context) error { return nil }

func (fakeProtection) ForNew(_ context.Context, _ string, requested bool) (bool, error) {
	return requested, nil
}

func (f fakeProtection) SetProjectDefault(_ context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
	return f.record(fmt.Sprint("SetProjectDefault ", id, " ", spec.DeletionProtection))
}

func (f fakeProtection) ProtectVM(_ context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
	return f.record(fmt.Sprint("ProtectVM ", id, " ", spec.DeletionProtection))
}

func (f fakeProtection) ProtectDisk(_ context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
	return f.record(fmt.Sprint("ProtectDisk ", id, " ", spec.DeletionProtection))
}

func (f fakeProtection) ProtectBackup(_ context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
	return f.record(fmt.Sprint("ProtectBackup ", id, " ", spec.DeletionProtection))
}

func TestOnlyOwnersTurnProtectionOff(t *testing.T) {
	s := newSociety()
	for path, owners := range map[string]string{
		"/v1/clusters/cluster":      clusterOwners,
		"/v1/vms/vm":                vmOwners,
		"/v1/disks/persistent-disk": projectOwners,
		"/v1/backups/backup":        clusterOwners,
	} {
		s.walk(t, "PATCH "+path, `{"deletionProtection":false}`, owners, http.StatusCreated)
	}
}

func TestProtectionMustBeNamed(t *testing.T) {
	if status, text := newSociety().send("admin", "PATCH /v1/vms/vm", `{}`); status != http.StatusBadRequest {
		t.Errorf("got %d %s for an empty body, want a refusal and not an end of the protection", status, text)
	}
}
