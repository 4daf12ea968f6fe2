package option

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

var database = model.ClusterKind{Type: "DB", Roles: []model.NodeRole{{Name: "server", DataDiskGB: 10}}}

func TestDeclarationsAreComplete(t *testing.T) {
	for _, o := range All {
		describesValue := o.IsSwitch() || o.Placeholder != "" && o.Maximum != 0
		if o.Flag == "" || o.Title == "" || !strings.HasSuffix(o.Description, ".") || !describesValue {
			t.Errorf("got %+v, want a flag with a placeholder, a title, a sentence and a limit", o)
		}
		if name := o.field.Tag.Get("syntax"); name != "" && syntaxes[name] == nil {
			t.Errorf("%s: got the unknown syntax %q", o.Name, name)
		}
	}
}

func TestOnlyGivenOptionsChange(t *testing.T) {
	cl := &model.Cluster{}
	if err := Apply(database, cl, model.ClusterOptions{DataDiskLimitGB: 50, UpgradeWindow: " 02:00-06:00 "}); err != nil {
		t.Fatal(err)
	}
	if err := Apply(database, cl, model.ClusterOptionChanges{DataDiskLimitGB: new(0)}); err != nil {
		t.Fatal(err)
	}

	if want := (model.ClusterOptions{UpgradeWindow: "02:00-06:00"}); cl.ClusterOptions != want {
		t.Errorf("got %+v, want %+v", cl.ClusterOptions, want)
	}
}

func TestBadValuesAreRefused(t *testing.T) {
	for want, c := range map[string]struct {
		kind    model.ClusterKind
		options model.ClusterOptions
	}{
		"dataDiskLimitGb: must be 0 to 65536":    {database, model.ClusterOptions{DataDiskLimitGB: 70000}},
		"dataDiskLimitGb: clusters of type NONE": {model.ClusterKind{Type: "NONE"}, model.ClusterOptions{DataDiskLimitGB: 50}},
		"upgradeWindow: has 201 characters":      {database, model.ClusterOptions{UpgradeWindow: strings.Repeat("x", 201)}},
		"upgradeWindow: ":                        {database, model.ClusterOptions{UpgradeWindow: "at night"}},
	} {
		if err := Apply(c.kind, &model.Cluster{}, c.options); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
