package kubeconfig

import "testing"

func TestFoldedTextKeepsItsValue(t *testing.T) {
	content := []byte("note: >\n  first\n    indented\n  last\n")
	for range 2 {
		f, err := Parse("config", content)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := valueOf(field(f.root(), "note")), "first\n  indented\nlast\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if content, err = f.Bytes(); err != nil {
			t.Fatal(err)
		}
	}
}
