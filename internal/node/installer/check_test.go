package installer

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf16"

	"github.com/pleiad/pleiad/internal/rules/addon"
)

func TestRenderReadsManifestsHoweverTheyWereSaved(t *testing.T) {
	inYAML := func(name string) string { return "apiVersion: v1\nkind: Namespace\nmetadata: {name: " + name + "}\n" }
	inJSON := func(name string) string {
		return fmt.Sprintf("{\n\t\"apiVersion\": \"v1\", \"kind\": \"Namespace\", \"metadata\": {\"name\": %q, \"labels\": {\"a\\/b\": \"c\"}}\n}\n", name)
	}
	windows := strings.ReplaceAll("\ufeff"+inYAML("c")+"---\n"+inYAML("d"), "\n", "\r\n")
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"1.yml":      inYAML("a"),
		"2.YAML":     "\ufeff" + inYAML("b"),
		"3.yaml":     string(must(binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(windows))))),
		"4.json":     inJSON("e") + inJSON("f"),
		"5.json":     `{"apiVersion": "v1", "kind": "List", "items": [` + inJSON("g") + "," + inJSON("h") + "]}",
		"6.Yml.TMPL": inYAML("{{.Token}}") + "...\n---\n" + inYAML("j"),
		"._1.yml":    "\x00\x05\x16\x07", ".DS_Store": "\x00", "1.yml~": inYAML("x"), "__MACOSX/1.yml": "\x00",
		"._3.yaml": "\x00\x05\x16\x07",
	} {
		files["web/manifests/"+name] = &fstest.MapFile{Data: []byte(text)}
	}
	objects, err := render(files, "web", addon.Facts{Token: "i"})
	var got string
	for _, o := range objects {
		got += o.Name
	}
	if want := "abcdefghij"; err != nil || got != want {
		t.Errorf("got objects %q, %v, want %q", got, err, want)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("apiVersion: v1\nkind: List\nitems: [{apiVersion: v1, kind: A, metadata: {name: a}}]\n---\n")
	f.Add(`{"apiVersion": "v1", "kind": "A", "metadata": {"name": "a"}} {}`)
	f.Fuzz(func(t *testing.T, text string) {
		objects, _ := parse([]byte(text))
		for _, o := range objects {
			if again, err := parse(o.content); err != nil || len(again) != 1 || again[0].ref != o.ref {
				t.Errorf("got %v, %v from the content of %s, want the same object", again, err, o.ref)
			}
		}
	})
}
