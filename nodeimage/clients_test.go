package nodeimage

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyANodeWithItsOwnKernelGetsAppArmorAndISCSI(t *testing.T) {
	const mount, socket = "mount -t securityfs securityfs /sys/kernel/security\n", "systemctl start --no-block iscsid.socket\n"
	for name, c := range map[string]struct {
		files       map[string]string
		want        string
		wantWithout bool
	}{
		"VM":               {files: map[string]string{"bin/systemd-detect-virt": "#!/bin/sh\nexit 1"}},
		"system container": {wantWithout: true},
		"own machine":      {files: map[string]string{"etc/pleiad/own-kernel": ""}, want: mount + socket},
		"own machine with iSCSI": {
			files: map[string]string{"etc/pleiad/own-kernel": "", "proc/net/unix": "0001 01 1234 @ISCSIADM_ABSTRACT_NAMESPACE\n"}, want: mount,
		},
	} {
		t.Run(name, func(t *testing.T) {
			const echo = "#!/bin/sh\necho \"${0##*/} $*\""
			root := t.TempDir()
			for _, files := range []map[string]string{
				{"bin/mount": echo, "bin/systemctl": echo, "bin/mountpoint": "#!/bin/sh\nexit 1", "bin/systemd-detect-virt": "#!/bin/sh", "proc/net/unix": ""},
				c.files,
			} {
				if err := writeFiles(root, files); err != nil {
					t.Fatal(err)
				}
			}

			prep := exec.CommandContext(t.Context(), "sh", "kubernetes/files/usr/local/sbin/k8s-runtime-prep", root)
			prep.Env = []string{"PATH=" + root + "/bin:" + os.Getenv("PATH")}
			if got, err := prep.CombinedOutput(); err != nil || string(got) != c.want {
				t.Errorf("got the commands %q and error %v, want %q", got, err, c.want)
			}

			config, _ := os.ReadFile(filepath.Join(root, "run/pleiad-node/containerd/container.toml")) // only a container has it
			if without := strings.Contains(string(config), "disable_apparmor = true"); without != c.wantWithout {
				t.Errorf("got the settings %q, want AppArmor disabled: %t", config, c.wantWithout)
			}
		})
	}
}

func TestHardwareNeedsADisk(t *testing.T) {
	_, err := Build(t.Context(), Options{Kind: Swarm, Hardware: true})
	if err == nil || !strings.Contains(err.Error(), "add --format qcow2") {
		t.Errorf("got error %v, want the advice to add the format", err)
	}
}
