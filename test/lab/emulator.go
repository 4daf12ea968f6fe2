package lab

import (
	_ "embed"
	"os"
	"path/filepath"
	"testing"
)

//go:embed emulator.sh
var emulator []byte

// AddEmulator writes emulator.sh to the directory, and stops its machine when the test ends.
// For QEMU's arguments, the variable UEFI has that firmware, whose settings stay in the file uefi.fd.
func (l *Lab) AddEmulator(t *testing.T) {
	t.Helper()
	Check(t, os.WriteFile(filepath.Join(l.Dir, "emulator.sh"), emulator, 0o600))
	l.Shell(t, "cp /usr/share/OVMF/OVMF_VARS_4M.fd uefi.fd")
	l.Values["UEFI"] = "-drive if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd -drive if=pflash,format=raw,file=uefi.fd"

	t.Cleanup(func() {
		l.Shell(t, "sh emulator.sh stop")
		if t.Failed() {
			t.Logf("end of the machine's console and monitor:\n%s", l.Shell(t, "tail -c 3000 console || true; grep -av ^.qemu. monitor.out || true"))
		}
	})
}
