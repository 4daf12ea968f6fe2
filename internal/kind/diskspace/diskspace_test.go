package diskspace

import (
	"os/exec"
	"strings"
	"testing"
	"time"
)

// onSmallDisk runs a script with a file system of 512 MiB in its working directory. The script's first
// argument is a program.
func onSmallDisk(t *testing.T, script, program string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "unshare", "--map-root-user", "--mount", "--pid", "--kill-child", "timeout", "120", "sh", "-ec",
		`mount -t tmpfs -o size=512M,nr_inodes=100 disk "$0"; cd "$0"; `+script, t.TempDir(), program)
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestWatch(t *testing.T) {
	for fill, want := range map[string]string{
		"fallocate -l 400M file": "",
		"fallocate -l 450M file": ". 85",
		"touch $(seq 90)":        ". 90",
	} {
		if got := onSmallDisk(t, fill+`; sh -c "$1" sh . 80`, watchProgram); got != want {
			t.Errorf("%s: got %q, want %q", fill, got, want)
		}
	}
}

func TestGuard(t *testing.T) {
	// Each pause of the guard lets the test take its next step.
	const steps = `step=0
sleep() {
  case $((step += 1)) in
    5 | 7 | 8 | 9) cat /dev/zero >>file 2>/dev/null ;;
    10) rm file ;;
    15) exit ;;
  esac
  case $step in 4 | 6 | 10 | 14) echo "$(ls .pleiad/reserve | wc -l) pieces" ;; esac
}
`
	got := onSmallDisk(t, `sh -c "$1" sh . true`, steps+guardProgram)
	got = strings.NewReplacer("the level of . is ", "", "\n", ", ").Replace(got)
	if want := "normal, 4 pieces, full, 3 pieces, critical, 0 pieces, normal, 4 pieces"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
