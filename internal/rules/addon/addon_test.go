package addon

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/model"
)

const head = "version: v1\ndescription: d\n"

func TestParseRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"version: v1\ndescription: " + strings.Repeat("é", 257): "description",
		"version: v1":                                                    "description",
		head + "colour: red":                                             "colour",
		head + "addresses: 65":                                           "addresses must be 0 to 64",
		head + "values: [{name: a-b}]":                                   `name "a-b"`,
		head + "values: [{name: a, type: float}]":                        "type: must be",
		head + "values: [{name: a, type: string, pattern: '('}]":         "pattern",
		head + "values: [{name: a, type: integer, description: d}]":      "default must be an integer",
		head + "values: [{name: addresses, type: list, description: d}]": "must be an integer",
		head + "certificates: [{name: a, dnsNames: [$missing]}]":         "$missing",
		head + "certificates: [{name: a}, {name: a}]":                    "unique",
	} {
		if _, err := Parse("a", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
	if Validate([]model.AddOn{{Name: "a", Version: "v1", Description: "d", Requires: []string{"b"}}}) == nil {
		t.Error("got no error for a missing requirement, want one")
	}
}

func TestApply(t *testing.T) {
	image := &model.NodeImage{AddOns: []model.AddOn{
		{Name: "app", Default: true, Requires: []string{"net"}, Values: []model.AddOnValue{{Name: "domains", Type: typeList}},
			Certificates: []model.AddOnCertificate{{Name: "tls", DNSNames: []string{"$domains"}}}},
		{Name: "net", Values: []model.AddOnValue{{Name: "size", Type: typeInteger, Default: "1", Maximum: 9}}},
		{Name: "extra"},
	}}
	c := &model.Cluster{}
	var err error
	if c.AddOns, err = Apply(image, c, Initial(image, model.ClusterCreateSpec{AddOnValues: model.AddOnValues{"net": {"size": "2"}}})); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"{}":                                 "net map[size:2]; app map[]; ",
		"values: {net: {size: ''}}":          "net map[]; app map[]; ",
		"enable: [extra]":                    "net map[size:2]; app map[]; extra map[]; ",
		"disable: [app, extra]":              "net map[size:2]; -app map[]; ",
		"disable: [net]":                     "app requires it",
		"{enable: [app], disable: [app]}":    "both enable and disable",
		"enable: [other]":                    `no add-on "other" (it has: app, net, extra)`,
		"values: {extra: {}}":                "not enabled",
		"values: {net: {sise: ''}}":          `no value "sise" (it has: size)`,
		"values: {net: {size: '10'}}":        "net.size must be an integer from 0 to 9",
		"values: {app: {domains: 'a,b: c'}}": "may contain only",
		"values: {app: {domains: 'a@b'}}":    "not a lower-case DNS name",

		"values: {app: {domains: 'a.org,kubernetes.default.svc'}}": "is reserved",
		"values: {app: {domains: '*.default.svc.cluster.local'}}":  "is reserved",
		"values: {app: {domains: svc.example.com}}":                "net map[size:2]; app map[domains:svc.example.com]; ",
	} {
		var change model.AddOnChange
		if err := yaml.Unmarshal([]byte(text), &change); err != nil {
			t.Fatal(err)
		}
		after, err := Apply(image, c, change)
		got := ""
		for _, a := range after {
			if a.Removing {
				got += "-"
			}
			got += fmt.Sprintf("%s %v; ", a.Name, a.Values)
		}
		if got != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %q, %v, want %q", text, got, err, want)
		}
	}
	if got := Initial(image, model.ClusterCreateSpec{AddOns: []string{}}).Enable; len(got) != 0 {
		t.Errorf("got %v for an empty list, want no add-ons", got)
	}
}

func TestMonitoringStoreIsEnabledOnlyByName(t *testing.T) {
	image := &model.NodeImage{AddOns: []model.AddOn{{Name: MonitoringStore}, {Name: "charts", Requires: []string{MonitoringStore}}}}
	for _, c := range []struct {
		what    string
		has     []model.ClusterAddOn
		enable  []string
		allowed bool
	}{
		{"as a requirement", nil, []string{"charts"}, false},
		{"as a requirement in a new image", []model.ClusterAddOn{{Name: "charts"}}, nil, false},
		{"while it is being removed", []model.ClusterAddOn{{Name: MonitoringStore, Removing: true}}, []string{"charts"}, false},
		{"by name", nil, []string{"charts", MonitoringStore}, true},
		{"earlier", []model.ClusterAddOn{{Name: MonitoringStore}}, []string{"charts"}, true},
	} {
		if _, err := Apply(image, &model.Cluster{AddOns: c.has}, model.AddOnChange{Enable: c.enable}); (err == nil) != c.allowed {
			t.Errorf("enable the store %s: got error %v, want success %t", c.what, err, c.allowed)
		}
	}
}

func TestHealthTruncatesMessage(t *testing.T) {
	if got := len(Health(model.AddOnFailed, strings.Repeat("x", 1<<18)).Message); got != 1000 {
		t.Errorf("got %d bytes, want 1000", got)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(head + "values: [{name: addresses, type: integer, description: d, default: '2', maximum: 4}]")
	f.Fuzz(func(t *testing.T, text string) {
		a, err := Parse("a", []byte(text))
		if err != nil {
			return
		}
		if _, err := Values(&a, nil); err != nil || Addresses(&a, nil) < 0 || Addresses(&a, nil) > maxAddresses {
			t.Errorf("got %v and %d addresses, want usable defaults", err, Addresses(&a, nil))
		}
	})
}

// An accepted value stays one scalar, even if the template does not quote it.
func FuzzValue(f *testing.F) {
	for _, seed := range []string{"https://a/b", "a\n", "a\nb: c", "a, b: c", "a:", "a #b", `"}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if _, err := ParseValue(model.ClusterSetting{Type: typeString}, value); err != nil {
			return
		}
		var got []string
		if err := yaml.Unmarshal([]byte("[flag="+value+"]"), &got); err != nil || len(got) != 1 || got[0] != "flag="+value {
			t.Errorf("got %q, %v, want one item with %q", got, err, value)
		}
	})
}
