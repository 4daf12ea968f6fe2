package kit

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/model"
)

// checkPrints prints a text as a key and as a value in every format, and reads the documents again.
func checkPrints(t *testing.T, text string) {
	t.Helper()
	text = string([]rune(text)) // stored text is valid UTF-8
	want := []map[string]any{{text: text}, {"list": []any{text}}}
	columns := []Column[map[string]any]{{"Text", func(map[string]any) string { return text }}}
	readers := map[format]func([]byte, any) error{FormatTable: nil, FormatBare: nil, FormatJSON: json.Unmarshal, formatYAML: yaml.Unmarshal}
	for f, read := range readers {
		var out strings.Builder
		p := &Printer{W: &out, Format: f}
		if err := PrintList(p, columns, want, nil); err != nil || strings.ContainsFunc(out.String(), model.Unprintable) {
			t.Fatalf("%q in format %d: got %q and %v, want printable output", text, f, out.String(), err)
		}
		if read == nil {
			continue
		}
		var got []map[string]any
		if err := read([]byte(out.String()), &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%q in format %d: got %q and %v from %q, want %q", text, f, got, err, out.String(), want)
		}
	}
}

func TestAnyTextPrintsInEveryFormat(t *testing.T) {
	pieces := strings.Split("a|0|1|.|e|-|: |#| |\t|\n|\r|'|\"|\\|\x00|\x1b|\x7f|\u0085|\u0092|\u009b|\u00a0|\u2028|\u202e|\u2066|\ufeff|\uffff|名|😀|yes|null|~|<<|---|&|!|[", "|")
	random := rand.New(rand.NewPCG(3, 4))
	for range 5000 {
		var text string
		for range random.IntN(6) {
			text += pieces[random.IntN(len(pieces))]
		}
		checkPrints(t, text)
	}
}

func FuzzOutput(f *testing.F) {
	f.Add("ada\x7f")
	f.Add("\ta\n b\u202e")
	f.Fuzz(checkPrints)
}

func TestYAMLKeepsTextAndNumbers(t *testing.T) {
	values := map[any]string{
		uint64(1<<64 - 1): "18446744073709551615", 31622400.5: "31622400.5", 1e-7: "0.0000001", 1e21: "1000000000000000000000",
		"10.0.0.1": "10.0.0.1", "v1.37.0": "v1.37.0",
	}
	for _, text := range []string{"0123", "089", "1.10", "1e999", "no", "On", "12:30", "2027-01-31", "2027-01-31 08:00:00 +01:00", "=", "0x1F", "null"} {
		values[text] = `"` + text + `"`
	}
	for v, want := range values {
		var out strings.Builder
		if err := writeDocument(&out, formatYAML, map[string]any{"v": v}); err != nil || out.String() != "v: "+want+"\n" {
			t.Errorf("got %q and %v, want v: %s", out.String(), err, want)
		}
	}
}
