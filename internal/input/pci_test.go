package input

import (
	"strings"
	"testing"
)

func TestPCIID(t *testing.T) {
	for _, text := range []string{"10de:20b5", " 10DE:20B5\n", "[10de:20b5]", "0x10de:0x20B5", "10de-20b5"} {
		if got, err := PCIID(text); got != "10de:20b5" || err != nil {
			t.Errorf("%q: got %q, %v, want 10de:20b5", text, got, err)
		}
	}
	for text, want := range map[string]string{
		"0000:3b:00.0": "address", "3b:00.0": "address", "": "not a PCI ID", "a100": "not a PCI ID", "10de:": "not a PCI ID",
		"10de:20b": "not a PCI ID", "10de:20g5": "not a PCI ID", "10de:+0b5": "not a PCI ID", "10de:20b5:1533": "not a PCI ID",
	} {
		if got, err := PCIID(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %q, %v, want an error with %q", text, got, err, want)
		}
	}
}
