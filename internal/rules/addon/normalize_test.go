package addon

import (
	"maps"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestValuesAsPeopleTypeThem(t *testing.T) {
	a, err := Parse("a", []byte(head+`values:
  - {name: debug, type: Boolean, default: no, description: d}
  - {name: size, type: integer, default: 010, maximum: 20, description: d}
  - {name: hosts, type: list, description: d}
  - {name: tag, type: string, default: 1.10, description: d}
`))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := Effective(&a, nil), (map[string]string{"debug": "false", "size": "10", "hosts": "", "tag": "1.10"}); !maps.Equal(got, want) {
		t.Errorf("got defaults %v, want %v", got, want)
	}
	change := model.AddOnChange{Enable: []string{"a"}, Values: model.AddOnValues{"a": {"debug": "True", "size": " 08", "hosts": "a.test, b.test,", "tag": "v1\r"}}}
	after, err := Apply(&model.NodeImage{AddOns: []model.AddOn{a}}, &model.Cluster{}, change)
	if want := (map[string]string{"debug": "true", "size": "8", "hosts": "a.test,b.test", "tag": "v1"}); err != nil || !maps.Equal(after[0].Values, want) {
		t.Errorf("got %+v, %v, want the values %v", after, err, want)
	}
}
