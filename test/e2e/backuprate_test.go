package e2e

import (
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/blob/s3test"
)

var volumeGB = flag.Int("volume-gb", 0, "measure the backup of a volume with this many GB")

// TestBackupRate is the benchmark of "make bench-backups". It asserts only sizes. The data is random, in files of 10 MiB, and restic
// by hand reads the same files on the host, into the same sort of bucket.
func TestBackupRate(t *testing.T) {
	if *volumeGB == 0 {
		t.Skip("make bench-backups runs it")
	}
	s, files := newShop(t, newBox(t), "1", fmt.Sprint(*volumeGB+1, "Gi")), *volumeGB*1024/10
	s.sh(t, "shop", "shop", "true")

	disk := get[[]model.Disk](t, s.box, "disk", "list")[0]
	host, _ := s.instanceOf(t, get[model.VM](t, s.box, "vm", "show", disk.VMs[0]))
	daemon := strings.TrimSpace(s.lxc(t, host, "query", "/1.0"))
	pid := regexp.MustCompile(`"server_pid": (\d+)`).FindStringSubmatch(daemon)[1]
	dir := filepath.Join("/proc", pid, "root", s.hostDir(host), "storage-pools/default/custom/default_pleiad-"+disk.Volume)

	write := func(every int) {
		content := make([]byte, 10<<20)
		for i := 0; i < files; i += every {
			rand.Read(content)
			check(t, os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), content, 0o644)) // to the node, the host's root is a stranger
		}
		unix.Sync()
	}
	timed := func(work func()) float64 {
		began := time.Now()
		work()
		return time.Since(began).Seconds()
	}
	backUp := func(name string) model.DataBackup {
		s.run(t, time.Hour, "disk", "backup", "create", disk.ID, "--name", name)
		b := get[model.DataBackup](t, s.box, "disk", "backup", "show", name)
		if len(b.Warnings) > 0 {
			t.Fatalf("got the warnings %v, want a whole backup", b.Warnings)
		}
		return b
	}

	backUp("empty") // it creates the repository, as "restic init" does by hand
	write(1)

	var byHand float64
	t.Run("by hand", func(t *testing.T) { // its bucket is gone afterwards, which halves the need for space
		other, own := shop{s.box, s3test.Start(t)}, model.DataBackup{RepositoryID: "by-hand"}
		other.byHand(t, own, "init")
		byHand = timed(func() { other.byHand(t, own, "backup", dir) })
	})

	idle := peakMemory(t, s.box)
	ours := timed(func() { backUp("full") })
	t.Logf("%d GB: %.0f s by hand, %.0f s with Pleiad, which is %.2f of the rate; the server's peak memory was %d MB before and %d MB after",
		*volumeGB, byHand, ours, byHand/ours, idle, peakMemory(t, s.box))

	write(100)
	var next model.DataBackup
	took := timed(func() { next = backUp("next") })
	t.Logf("after a change of 1%%: %.2f%% sent, in %.0f s", 100*float64(next.AddedSize)/float64(next.Size), took)
	if next.AddedSize > next.Size*3/100 {
		t.Errorf("got %d new bytes of %d, want at most 3%%", next.AddedSize, next.Size)
	}
}

func peakMemory(t *testing.T, b *box) (megabytes int) {
	t.Helper()
	status := must(os.ReadFile(fmt.Sprintf("/proc/%d/status", b.state(t).Server.PID)))
	return must(strconv.Atoi(string(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1]))) >> 10
}
