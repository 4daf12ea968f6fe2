package nodeimage

import (
	"runtime"
	"slices"
	"testing"
)

func TestCatalog(t *testing.T) {
	newest, err := Manifest(Swarm, "")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := Versions("swarm"); err != nil || got[0] != newest.Version {
		t.Errorf("got versions %q, %v; want %s first", got, err, newest.Version)
	}
	if got, want := DefaultOutput(Swarm, "v1"), "pleiad-swarm-v1-"+runtime.GOARCH+".tar"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := Packages(); !slices.Contains(got, "mmdebstrap") || slices.Contains(got, "qemu-utils") {
		t.Errorf("got packages %q, want mmdebstrap and nothing for disks", got)
	}
}
