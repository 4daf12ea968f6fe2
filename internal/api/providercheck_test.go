package api

import (
	"context"
	"encoding/json"
	"reflect"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

type fakeProviderChecks struct{}

func (fakeProviderChecks) CheckProvider(context.Context, model.ProviderCheckSpec) (model.ProviderCheck, error) {
	return model.ProviderCheck{Subject: "project-viewer", Groups: []string{`corp\tenant-group`, `corp\/System-Group`}}, nil
}

func TestProviderCheckFindsTheRoles(t *testing.T) {
	s := newSociety()
	_, text := s.send("system-administrator", "POST /v1/auth/provider-checks", `{"provider":"corp","code":"hunter2"}`)
	var check model.ProviderCheck
	if err := json.Unmarshal([]byte(text), &check); err != nil {
		t.Fatal(err)
	}
	roles := []model.Grant{
		{RoleBinding: policy.Bind(`corp\tenant-group`, model.RoleOwner), From: "tenant/acme", SecurityGroup: true},
		{RoleBinding: policy.Bind("project-viewer", model.RoleViewer), From: "project/acme/web"},
	}
	if !reflect.DeepEqual(check.Roles, roles) {
		t.Errorf("got %v, want %v", check.Roles, roles)
	}
	if want := `grant the role to corp\/System-Group`; len(check.Findings) != 1 || check.Findings[0].Action != want {
		t.Errorf("got %v, want %s", check.Findings, want)
	}
	if len(s.audit) != 1 || s.audit[0].Detail != "project-viewer" {
		t.Errorf("got the audit entries %v, want one that names the user", s.audit)
	}
}
