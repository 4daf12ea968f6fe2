package manifest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

// Access says who may use an object.
type Access struct {
	Roles map[string][]model.Role `json:"roles,omitzero" file:"clears,unordered" enum:"owner,contributor,viewer,administrator,operator,auditor" doc:"Roles by user, group or service account."`
}

// AccessOf describes role bindings.
func AccessOf(bindings []model.RoleBinding) (a Access) {
	if len(bindings) > 0 {
		a.Roles = map[string][]model.Role{}
	}
	for _, b := range bindings {
		a.Roles[b.Principal] = append(a.Roles[b.Principal], b.Roles...)
	}
	return a
}

// Bindings is the inverse of AccessOf.
func (a Access) Bindings() []model.RoleBinding {
	bindings := []model.RoleBinding{}
	for _, principal := range slices.Sorted(maps.Keys(a.Roles)) {
		bindings = append(bindings, model.RoleBinding{Principal: principal, Roles: a.Roles[principal]})
	}
	return bindings
}

// Groups are Photon's way to grant roles.
type Groups struct {
	SecurityGroups []string `json:"securityGroups,omitzero" file:"clears,unordered" doc:"Security groups, as in Photon."`
}

// Amounts are limits or costs by key, such as "4 GB" for vm.memory.
type Amounts map[string]string

// AmountsOf describes the lines of a quota or a cost.
func AmountsOf(lines []model.QuotaLineItem) Amounts {
	a := Amounts{}
	for _, l := range lines {
		a[l.Key] = strings.TrimSuffix(strconv.FormatFloat(l.Value, 'f', -1, 64)+" "+string(l.Unit), " "+string(model.UnitCount))
	}
	return a
}

// UnmarshalYAML reads the notation of flags: "vm.cpu 2, vm.memory 4 GB".
func (a *Amounts) UnmarshalYAML(n *yaml.Node) error {
	lines, err := quota.ParseTriples("item", n.Value)
	if err != nil {
		return errors.New(model.AsError(err).Message)
	}
	*a = AmountsOf(lines)
	return nil
}

// Lines is the inverse of AmountsOf. It skips the values that Validate refuses.
func (a Amounts) Lines() []model.QuotaLineItem {
	lines := []model.QuotaLineItem{}
	for _, key := range slices.Sorted(maps.Keys(a)) {
		if line, err := a.line(key); err == nil {
			lines = append(lines, line)
		}
	}
	return lines
}

func (a Amounts) line(key string) (model.QuotaLineItem, error) {
	text := a[key]
	if _, err := input.Number(text); err == nil {
		text += " " + string(model.UnitCount)
	}
	lines, err := quota.ParseTriples("", "key "+text)
	if err != nil || len(lines) != 1 {
		return model.QuotaLineItem{}, fmt.Errorf("must be a number such as 1.5, or a size such as 4 GB (was %q)", model.Clip(a[key]))
	}
	lines[0].Key = key
	return lines[0], nil
}

func (a Amounts) check(field string) error {
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(a)) {
		if _, err := a.line(key); err != nil {
			errs = append(errs, Errorf(field+"."+key, "%v", err))
		}
	}
	return errors.Join(errs...)
}

// Tenant describes an organization or a department.
type Tenant struct {
	Named
	AddressLimit string `json:"addressLimit,omitzero" doc:"Addresses that it may hold in each shared subnet: a percentage, a number, or none."`
	Groups
	Access
}

// Key implements Document.
func (d *Tenant) Key() Key { return Key{Kind: KindTenant, Name: d.Name} }

// Quota describes a resource ticket.
type Quota struct {
	Named
	Tenant string  `json:"tenant" file:"required,identifies" ref:"Tenant" doc:"Tenant that gets the resources."`
	Limits Amounts `json:"limits" file:"required" doc:"Limits by key, such as vm.memory: 64 GB."`
}

// Key implements Document.
func (d *Quota) Key() Key { return Key{Kind: KindQuota, In: d.Tenant, Name: d.Name} }

func (d *Quota) validate() error { return d.Limits.check("limits") }

// Project describes a team's part of a tenant.
type Project struct {
	Named
	Tenant string  `json:"tenant" file:"required,identifies" ref:"Tenant" doc:"Tenant that has the project."`
	Quota  string  `json:"quota,omitzero" file:"fixed" ref:"Quota" doc:"Quota that it takes a part of. Default: the tenant's only one."`
	Limits Amounts `json:"limits" file:"required" doc:"A limit for each key of that quota, or only subdivide.percent."`

	DefaultDeletionProtection *bool `json:"defaultDeletionProtection,omitzero" file:"clears" doc:"Give new clusters, VMs and disks deletion protection."`

	Rules *model.ClusterRules `json:"rules,omitzero" file:"clears" doc:"What its clusters must have."`
	Groups
	Access
}

// Key implements Document.
func (d *Project) Key() Key { return Key{Kind: KindProject, In: d.Tenant, Name: d.Name} }

func (d *Project) validate() error { return d.Limits.check("limits") }

// Webhook describes a receiver of clusters' conditions.
type Webhook struct {
	Named
	Project string `json:"project,omitzero" file:"identifies" ref:"Project" doc:"TENANT/PROJECT to report on. Default: all."`
	Cluster string `json:"cluster,omitzero" file:"identifies" ref:"Cluster" doc:"The only cluster of that project to report on."`
	URL     Secret `json:"url,omitzero" file:"fixed" doc:"Address of the receiver. A new webhook needs it."`
	Secret  Secret `json:"secret,omitzero" file:"fixed" doc:"Key that signs the requests."`
}

// Key implements Document.
func (d *Webhook) Key() Key {
	return Key{Kind: KindWebhook, In: joinPath(d.Project, d.Cluster), Name: d.Name}
}

func (d *Webhook) validate() error {
	if d.Cluster != "" && d.Project == "" {
		return Errorf("project", "the field is required with cluster")
	}
	return nil
}
