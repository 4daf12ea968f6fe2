package manifest

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/model"
)

// TestDocumentsCoverTheRequests fails when a request gets a field that files do not have. A field of the same name and
// type in the document needs no further code. Any other must be listed here.
func TestDocumentsCoverTheRequests(t *testing.T) {
	const (
		translated = "Kind Cost Limits Quota ResourceTicket Password Passwords URL Secret Egress PortGroups Autoscaling " +
			"AvailabilityZone ZoneID TenantID ProjectID HostID SubnetID AdditionalSubnetIDs ImageID SourceImageID EtcdClusterID " +
			"VMFlavor Flavors Pools RoleCounts RoleFlavors AddOns AddOnValues AttachedDisks Affinities Environment UserData "
		otherSpellings = "WorkerCount SlaveCount ControlPlaneCount EtcdCount ControlPlaneFlavor WorkerFlavor EtcdFlavor Networks "
		leftOut        = "WorkerBatchExpansionSize SlaveBatchExpansionSize ExtendedProperties BackupID RestoreTime Omit EndpointInRange AntiAffinities"
	)
	for _, pair := range [][2]any{
		{Installation{}, model.DeploymentUpdateSpec{}}, {Zone{}, model.ZoneCreateSpec{}}, {Flavor{}, model.FlavorCreateSpec{}},
		{Tenant{}, model.TenantCreateSpec{}}, {Quota{}, model.ResourceTicketCreateSpec{}}, {Project{}, model.ProjectCreateSpec{}},
		{Host{}, model.HostCreateSpec{}}, {Host{}, model.HostUpdateSpec{}}, {Subnet{}, model.SubnetCreateSpec{}}, {Subnet{}, model.SubnetUpdateSpec{}},
		{Disk{}, model.DiskCreateSpec{}}, {VM{}, model.VMCreateSpec{}}, {Webhook{}, model.WebhookCreateSpec{}},
		{Cluster{}, model.ClusterCreateSpec{}}, {Cluster{}, model.ClusterUpdateSpec{}}, {Group{}, model.PoolUpdateSpec{}}, {struct {
			Named
			Pool
		}{}, model.PoolCreateSpec{}},
	} {
		document, request := reflect.TypeOf(pair[0]), reflect.TypeOf(pair[1])
		for _, f := range FieldsOf(request) {
			carried := slices.ContainsFunc(pairsOf(document, request), func(p fieldPair) bool { return slices.Equal(p.to, f.Index) })
			if !carried && !slices.Contains(strings.Fields(translated+otherSpellings+leftOut), f.Name) {
				t.Errorf("got no field %s in %s, want one for %s", f.Name, document, request)
			}
		}
	}
}

func FuzzTextSurvivesAnExport(f *testing.F) {
	for _, text := range []string{"", "no", "null", "~", "010", "12", "1e3", " a ", "a: b", "a #b", "a, b", "<<", "!x", "&x", "“a”", "a\nb\n", "\t\r\u0085", "2027-01-31", "{{a}}", "😀"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) || len(text) > 100 {
			t.Skip()
		}
		want := &VM{Tags: []string{text}, Metadata: map[string]string{text: text}}
		written, err := Write(want)
		if err != nil {
			t.Fatal(err)
		}
		got, err := Decode(written)
		if err != nil || Encode(got) != Encode(want) {
			t.Errorf("got %+v, %v from\n%s\nwant %q", got, err, written, text)
		}
	})
}

func FuzzDocumentEqualsItself(f *testing.F) {
	f.Add("{kind: Cluster, pools: {a: {count: 1, taints: [{key: a}]}}, addOns: [a], roles: {ada: Owner}, egress: {}}")
	f.Add(`{"kind":"VM","environment":{"A":{"value":"b"}},"disks":{"a":{}},"power":"Started"}`)
	f.Fuzz(func(t *testing.T, text string) {
		d, err := Decode(text)
		if err != nil {
			return
		}
		_ = Validate(d) // the server goes on to check the references of an invalid one
		stored, err := DecodeStored(Encode(d))
		if err != nil {
			return // a number such as infinity
		}
		ClearRemoved(stored, d)
		if changed, _ := Compare(stored, Clone(stored)); len(changed) > 0 || len(References(d)) != len(References(stored)) {
			t.Errorf("got %v, want no differences and the same references", changed)
		}
	})
}

func TestSchemaHasEveryKind(t *testing.T) {
	text, err := Schema()
	var schema struct {
		AnyOf []struct {
			Title      Kind
			Properties map[string]struct{ Description string }
		}
	}
	if err := errors.Join(err, json.Unmarshal(text, &schema)); err != nil || len(schema.AnyOf) != len(Kinds)+1 {
		t.Fatalf("got %d kinds, %v; want %d", len(schema.AnyOf), err, len(Kinds)+1)
	}
	for _, kind := range schema.AnyOf {
		for _, f := range FieldsOf(kind.Title.Type()) {
			if described := kind.Properties[f.Key].Description != ""; described == f.Internal {
				t.Errorf("%s.%s: got a description: %t, want %t", kind.Title, f.Key, described, !described)
			}
		}
	}
}
