package csi

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestFindsAndRescansNVMe(t *testing.T) {
	block := t.TempDir()
	controller := filepath.Join(block, "nvme1n1", "device")
	if err := errors.Join(os.MkdirAll(controller, 0o700), os.WriteFile(filepath.Join(controller, "serial"), []byte("vol0123abc          \n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	device, err := devices(block).await(t.Context(), "vol0123abc")
	if device != "/dev/nvme1n1" {
		t.Fatalf("got %q, %v; want /dev/nvme1n1", device, err)
	}
	err = devices(block).rescan(device)
	if _, missing := os.Stat(filepath.Join(controller, "rescan_controller")); err != nil || missing != nil {
		t.Errorf("got %v and %v, want a rescan of the controller", err, missing)
	}
}
