package declared

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

func TestPressureScript(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"proc/meminfo", "MemTotal: 2000000 kB\nMemAvailable: 90000 kB", "MemoryPressure"},
		{"proc/meminfo", "MemTotal: 200000000 kB\nMemAvailable: 9000000 kB", ""},
		{"sys/fs/cgroup/pids.max", "100", "PIDPressure"},
		{"sys/fs/cgroup/pids.max", "max", ""},
		{"proc/sys/kernel/threads-max", "1000", "PIDPressure"},
		{"proc/sys/kernel/pid_max", "32768", ""},
	} {
		root, files := t.TempDir(), fstest.MapFS{
			"proc/meminfo":               {Data: []byte("MemTotal: 2000000 kB\nMemAvailable: 200000 kB\n")},
			"proc/loadavg":               {Data: []byte("0.1 0.1 0.1 2/950 4711\n")},
			"sys/fs/cgroup/pids.current": {Data: []byte("95\n")},
		}
		files[c.file] = &fstest.MapFile{Data: []byte(c.text + "\n")}
		if err := os.CopyFS(root, files); err != nil {
			t.Fatal(err)
		}
		out, err := exec.CommandContext(t.Context(), "sh", "-c", pressureScript, "sh", root).CombinedOutput()
		if got := strings.TrimSpace(string(out)); err != nil || got != c.want {
			t.Errorf("%s with %q: got %q and %v, want %q", c.file, c.text, got, err, c.want)
		}
	}
}

func TestNodeUnderPressureIsNamedAndLeftAlone(t *testing.T) {
	w := newDataWorld(t, 3)
	w.pressure = map[int]string{2: "MemoryPressure"}
	w.after(20 * time.Minute)
	if got := model.ConditionOf(w.Last.Conditions, "NodeResources"); got.Message != "demo-server-2 is under memory pressure" || got.Action == "" {
		t.Errorf("got %+v, want the node and advice", got)
	}
}
