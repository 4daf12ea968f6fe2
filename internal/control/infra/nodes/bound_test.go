package nodes

import (
	"reflect"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// eachPart calls visit with every string and list in v, a list before its first item.
func eachPart(path string, v reflect.Value, visit func(path string, v reflect.Value)) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			eachPart(path+"."+v.Type().Field(i).Name, v.Field(i), visit)
		}
	case reflect.Slice:
		visit(path, v)
		eachPart(path+"[0]", v.Index(0), visit)
	case reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		eachPart(path, v.Elem(), visit)
	case reflect.String, reflect.Map:
		visit(path, v)
	}
}

func TestEveryPartOfAReportIsBounded(t *testing.T) {
	const items, characters = 1000, 1 << 20
	var r plan.Report
	eachPart("", reflect.ValueOf(&r).Elem(), func(_ string, v reflect.Value) {
		if v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), items, items))
		} else {
			v.SetString(strings.Repeat("x", characters))
		}
	})
	r.NodeID = "" // it comes from the certificate
	eachPart("", reflect.ValueOf(bounded(r)), func(path string, v reflect.Value) {
		if v.Len() == items || v.Len() == characters {
			t.Errorf("got a length of %d for %s, want a limit", v.Len(), path)
		}
	})
}

func TestTheLargestOutputOfAnAgentStaysWhole(t *testing.T) {
	r := plan.Report{Results: []plan.StepResult{{ID: "a", Output: strings.Repeat("\ufffd", plan.MaxOutput)}}}
	if got := bounded(r); !reflect.DeepEqual(got, r) {
		t.Errorf("got an output of %d bytes, want %d", len(got.Results[0].Output), len(r.Results[0].Output))
	}
}
