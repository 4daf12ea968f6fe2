package kinds

import (
	"maps"
	"strings"
	"testing"
	"testing/fstest"
)

func TestShippedKindsLoad(t *testing.T) {
	folders, err := Shipped.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range folders {
		k, err := Load(Folder(f.Name()))
		if err != nil {
			t.Errorf("%s:\n%v", f.Name(), err)
		} else if want := strings.ToUpper(f.Name()); string(k.Type()) != want {
			t.Errorf("got the type %s, want %s", k.Type(), want)
		}
	}
}

func TestDefinitionReadsFilesHoweverTheyWereSaved(t *testing.T) {
	got, err := Definition(fstest.MapFS{
		"kind.yaml":         {Data: []byte("\ufefftype: A\r\n")},
		"scripts/join.sh":   {Data: []byte("\xff\xfea\x00\r\x00\n\x00")},
		"scripts/.DS_Store": {Data: []byte("\xff\x00")},
		"files/program":     {Data: []byte("\xff\x00")},
	})
	if want := map[string]string{"kind.yaml": "type: A\n", "scripts/join.sh": "a\n"}; err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
	_, err = Definition(fstest.MapFS{"kind.yaml": {Data: []byte("type: A\ntitle: caf\xe9\n")}})
	if want := "kind.yaml:2: the file is not text in UTF-8"; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}
