package typegen

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite package types")

func TestTypesAreCurrent(t *testing.T) {
	const dir = "../../types"
	want, err := Generate(os.DirFS("../../../internal/model"), os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	got, err := sourcesIn(os.DirFS(dir))
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range got {
		if _, wanted := want[name]; !wanted && strings.HasPrefix(content, Header) {
			want[name] = ""
		}
	}
	for name, content := range want {
		switch {
		case got[name] == content:
		case !*update:
			t.Errorf("client/types/%s does not match the model; run `make docs`", name)
		case content == "":
			err = os.Remove(filepath.Join(dir, name))
		default:
			err = os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
