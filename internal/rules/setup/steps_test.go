package setup

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// completeFacts returns what an administrator finds when nothing is missing.
func completeFacts() Facts {
	return Facts{
		Installation: Installation{
			Hosts: []*model.Host{{Meta: model.Meta{Name: "h1"}, State: model.HostReady, UsageTags: []string{model.UsageCloud},
				Facts: model.HostFacts{Networks: []string{"br0"}}}},
			Subnets: []*model.Subnet{{Meta: model.Meta{Name: "net"}, State: model.StateReady, IsDefault: true, CIDR: "10.0.0.0/24",
				PortGroups: model.PortGroups{Names: []string{"br0"}}}},
			Images: []*model.Image{{Meta: model.Meta{ID: "i1", Name: "k8s"}, State: model.StateReady, Formats: []string{"lxd"},
				Node: &model.NodeImage{ClusterType: "kubernetes"}}},
			Enabled: []model.ClusterConfiguration{{Type: model.Kubernetes, ImageID: "i1"}},
			Runs:    func(_ *model.Host, img *model.Image) bool { return slices.Contains(img.Formats, "lxd") },
		},
		HasAdministrator: true, Tenants: []string{"acme"}, Projects: []string{"web"}, Views: true, Operates: true, Administers: true,
	}
}

func TestStatus(t *testing.T) {
	unreachable := []model.Condition{{Type: model.ConditionReachable, Status: "False"}}
	for name, c := range map[string]struct {
		change        func(*Facts)
		missing, text string
	}{
		"complete": {func(*Facts) {}, "", ""},
		"new": {func(f *Facts) { *f = Facts{Views: true, Operates: true, Administers: true} },
			"administrator host subnet image cluster-type tenant project", "pleiad host create"},
		"only admin.token":      {func(f *Facts) { f.HasAdministrator = false }, "administrator", "pleiad setup link"},
		"host being registered": {func(f *Facts) { f.Hosts[0].State = model.HostCreating }, "host", "wait until"},
		"host suspended":        {func(f *Facts) { f.Hosts[0].State = model.HostSuspended }, "host", "pleiad host resume h1"},
		"host in maintenance":   {func(f *Facts) { f.Hosts[0].State = model.HostMaintenance }, "host", "pleiad host exit-maintenance h1"},
		"host unreachable":      {func(f *Facts) { f.Hosts[0].Conditions = unreachable }, "host", "pleiad host check h1"},
		"host without the tag":  {func(f *Facts) { f.Hosts[0].UsageTags = nil }, "host", "usage tag CLOUD"},
		"no subnet":             {func(f *Facts) { f.Subnets = nil }, "subnet", "networks of the hosts: br0"},
		"no range":              {func(f *Facts) { f.Subnets[0].CIDR = "" }, "subnet", "pleiad subnet update net --cidr"},
		"no default subnet":     {func(f *Facts) { f.Subnets[0].IsDefault = false }, "subnet", "pleiad subnet set-default net"},
		"unknown network":       {func(f *Facts) { f.Subnets[0].PortGroups.Names = []string{"br9"} }, "subnet", "no host has the network"},
		"type disabled":         {func(f *Facts) { f.Enabled = nil }, "cluster-type", "--type KUBERNETES --image-id i1"},
		"another type":          {func(f *Facts) { f.Type = "SWARM" }, "image cluster-type", "no node image for clusters of type SWARM"},
		"another format":        {func(f *Facts) { f.Images[0].Formats = []string{"ova"} }, "image cluster-type", "no host supports image k8s"},
		"plain image":           {func(f *Facts) { f.Images[0].Node, f.Enabled = nil, nil }, "image cluster-type", "pleiad image create"},
		"no project":            {func(f *Facts) { f.Projects = nil }, "project", "--tenant acme"},
		"operator":              {func(f *Facts) { f.Projects, f.Administers = nil, false }, "project", "ask an administrator"},
		"tenant":                {func(f *Facts) { f.Hosts, f.Views = nil, false }, "installation", "ask an operator"},
	} {
		f := completeFacts()
		c.change(&f)
		status := Status(f)
		var ids, texts []string
		for _, step := range status.Missing() {
			ids, texts = append(ids, step.ID), append(texts, step.Message, step.Command, step.Action)
			if (step.Command == "") == (step.Action == "") {
				t.Errorf("%s: got %+v, want either a command or an action", name, step)
			}
		}
		if got := strings.Join(ids, " "); got != c.missing || !strings.Contains(strings.Join(texts, " "), c.text) {
			t.Errorf("%s: got %q missing with %q, want %q with %q", name, got, texts, c.missing, c.text)
		}
		if want := c.missing == "" || c.missing == "administrator"; status.Ready != want {
			t.Errorf("%s: got ready %t, want %t", name, status.Ready, want)
		}
	}
}
