package lxd

import (
	"errors"
	"testing"
)

func TestStartError(t *testing.T) {
	const command = "Failed to run: /usr/sbin/lxd forkstart pleiad-1 /lxd/containers /lxd/logs/pleiad-1/lxc.conf: exit status 1"
	for _, test := range []struct{ name, err, log, want string }{
		{
			name: "the first error in the log",
			err:  command,
			log: `lxc pleiad-1 20261224184602.672 WARN     cgfsng - ../src/lxc/cgroups/cgfsng.c:fchowmodat:1619 - No such file or directory - Failed to fchownat
lxc pleiad-1 20261224184602.802 ERROR    start - ../src/lxc/start.c:start:2164 - No such file or directory - Failed to exec "/no/init"
lxc pleiad-1 20261224184602.803 ERROR    sync - ../src/lxc/sync.c:sync_wait:34 - An error occurred in another process
`,
			want: `LXC reports: No such file or directory - Failed to exec "/no/init"`,
		},
		{
			name: "LXD's hook",
			err:  command,
			log: `lxc pleiad-1 20261224184802.831 ERROR    conf - ../src/lxc/conf.c:run_buffer:322 - Script exited with status 1
lxc pleiad-1 20261224184802.832 ERROR    start - ../src/lxc/start.c:lxc_init:844 - Failed to run lxc.hook.pre-start for container "pleiad-1"
`,
			want: "LXD's start hook failed, probably because the host's disk is busy",
		},
		{
			name: "a virtual machine",
			err:  "Failed to run: forklimits limit=memlock:unlimited:unlimited -- qemu -serial chardev:console: Error: operation not permitted\n: Process exited with non-zero value 1",
			want: "QEMU failed: Error: operation not permitted",
		},
		{name: "no error in the log", err: command, log: "lxc", want: "LXC failed and logged no reason"},
		{name: "an error before LXC was started", err: "no space left", log: "lxc", want: "no space left"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := startError(errors.New(test.err), test.log); got.Error() != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
