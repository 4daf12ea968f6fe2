package libvirt

import (
	"fmt"
	"testing"
)

func testTrial(t *testing.T, l *lab) {
	report, _ := inspect(t, l.target())
	contains(t, fmt.Sprint(report.Findings), "test VM OK")
	contains(t, fmt.Sprint(report.Networks), "{default ")
	equal(t, "VMs left behind", l.Shell(t, "virsh list --all --name"), "")
	equal(t, "logs left behind", l.Shell(t, "ls $1", consoleDir), "")

	l.Shell(t, `mount -t tmpfs -o ro logs $1`, consoleDir)
	_, problems := inspect(t, l.target())
	l.Shell(t, `umount $1`, consoleDir)
	contains(t, problems, "console log", "Read-only file system")

	l.Shell(t, `mount --bind /bin/false "$(realpath "$(command -v ebtables)")"`)
	report, problems = inspect(t, l.target())
	l.Shell(t, `umount "$(realpath "$(command -v ebtables)")"`)
	equal(t, "problems without ebtables", problems, "")
	contains(t, fmt.Sprint(report.Findings), "WARNING VMs on a filtered subnet")
}
