package nodeimage

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The script runs in its own mount namespace, with a /dev like that of a container on a host with ZFS.
func TestNodePrepHidesZFS(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	for environment, wantDevice := range map[string]bool{"container": false, "machine": true, "pleiad-machine": true} {
		bin := t.TempDir()
		answer := map[string]string{"container": "/bin/true", "machine": "/bin/false", "pleiad-machine": "/bin/true"}[environment]
		if err := os.Symlink(answer, filepath.Join(bin, "systemd-detect-virt")); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "unshare", "--mount", "sh", "testdata/prep-with-zfs.sh",
			"kubernetes/files/usr/local/sbin/k8s-node-prep", environment)
		cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		if want := map[bool]string{true: "present\n", false: "absent\n"}[wantDevice]; err != nil || string(out) != want {
			t.Errorf("%s: got %q, error %v; want %q", environment, out, err, want)
		}
	}
}

func TestKubeletMeasuresADatasetWithoutZFS(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const script = `mount -t tmpfs -o size=1M tank/node "$1" && sh "$2" list -Hp -o used,available,usedbydataset tank/node`
	cmd := exec.CommandContext(t.Context(), "unshare", "--mount", "sh", "-c", script, "sh", t.TempDir(), "kubernetes/files/usr/local/lib/kubelet/bin/zfs")
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "0 1048576 0\n" {
		t.Errorf("got %q, %v, want an empty mebibyte", out, err)
	}
}
