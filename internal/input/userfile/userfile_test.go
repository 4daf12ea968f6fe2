package userfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadStopsAtTheLimit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "full")
	if err := os.WriteFile(file, make([]byte, Small), 0o600); err != nil {
		t.Fatal(err)
	}
	if data, err := Read(file, Small); err != nil || int64(len(data)) != Small {
		t.Errorf("got %d bytes and %v, want the whole file", len(data), err)
	}
	if _, err := Read("/dev/zero", Small); err == nil || !strings.Contains(err.Error(), "larger than 1 MiB") {
		t.Errorf("got %v for a file without an end, want the limit", err)
	}
}

func TestPath(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"it's (new)", "~/data", "ends "} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("HOME", filepath.Join(dir, "home"))
	for text, want := range map[string]string{
		`it\'s\ \(new\) `: "it's (new)", `'it'\''s (new)'`: "it's (new)", `& "it's (new)"`: "it's (new)", "“a”": "a",
		"~/other": "home/other", "~/data": "~/data", "ends ": "ends ", `new\ file`: `new\ file`,
	} {
		if got, err := Path(dir, text); err != nil || got != filepath.Join(dir, want) {
			t.Errorf("%q: got %q and %v, want %q", text, got, err, want)
		}
	}
}
