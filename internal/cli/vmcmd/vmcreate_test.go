package vmcmd

import "testing"

func TestBootDiskSize(t *testing.T) {
	for text, want := range map[string]int{"root ssd boot=true": 0, "root ssd 40 boot=true": 40,
		"root ssd 40GB boot=true": 40, "root ssd 1 TB Boot=True": 1024, "root ssd boot=yes": 0} {
		if got, err := ParseDisks(text); err != nil || !got[0].BootDisk || got[0].CapacityGB != want {
			t.Errorf("%s: got %+v, %v; want a boot disk with the size %d", text, got, err, want)
		}
	}
	for _, text := range []string{"root ssd 40 50", "root ssd much boot=true", "root boot=true", "root ssd 512MB", "root ssd 0", "root ssd boot=false", "root ssd 4 boot=maybe"} {
		if got, err := ParseDisks(text); err == nil {
			t.Errorf("%s: got %+v, want an error", text, got)
		}
	}
}
