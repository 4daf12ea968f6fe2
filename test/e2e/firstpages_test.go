package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// shellInRoot starts bash in a root file system that also has the devbox's directory and pleiad. The mounts end with it.
const shellInRoot = `root=$1 && mkdir -p "$root$TOUR_DEVBOX" "$root/bin" && cp "$2" "$root/bin/pleiad" &&
  mount --rbind /dev "$root/dev" && mount -t proc proc "$root/proc" && mount --bind "$TOUR_DEVBOX" "$root$TOUR_DEVBOX" &&
  exec env -i PATH=/usr/local/bin:/usr/bin:/usr/sbin:/bin:/opt/spark/bin HOME=/root LANG=C.UTF-8 TOUR_DEVBOX="$TOUR_DEVBOX" chroot "$root" bash --norc -o pipefail`

// TestFirstPages runs the first commands on each kind's page of the manual, and the README's transcript.
// The clients, such as psql, are those of the kind's image.
func TestFirstPages(t *testing.T) {
	b := kindBox(t)
	for _, folder := range strings.Fields(*kindFolders) {
		name := filepath.Base(folder)
		t.Run(name, func(t *testing.T) {
			k := newKindTrial(t, b, folder)
			k.upload(t)
			sh := newTourShell(t, b, 15*time.Minute,
				"unshare", "--mount", "--pid", "--kill-child", "sh", "-c", shellInRoot, "sh", k.client.root, b.pleiad)

			// Spark's page says to set this on a machine with several addresses.
			sh.follow(t, tourStep{command: "export SPARK_LOCAL_IP=" + b.address.Addr().String()})
			for _, step := range firstCommands(t, "../../docs/use/"+name+".md") {
				sh.follow(t, step)
			}
			deleteClusters(t, b)

			if name == "postgresql" {
				for _, step := range tourSteps(string(must(os.ReadFile("../../README.md")))) {
					sh.follow(t, step)
				}
				deleteClusters(t, b)
			}
		})
	}
}

// firstCommands returns the lines of a page's first block of commands.
func firstCommands(t *testing.T, page string) (steps []tourStep) {
	t.Helper()
	_, rest, _ := strings.Cut(string(must(os.ReadFile(page))), "```sh\n")
	block, _, _ := strings.Cut(rest, "```")
	for line := range strings.Lines(block) {
		steps = append(steps, tourStep{command: strings.TrimSpace(line)})
	}

	if len(steps) == 0 {
		t.Fatalf("got no commands in %s, want some", page)
	}
	return steps
}

func deleteClusters(t *testing.T, b *box) {
	t.Helper()
	for _, c := range get[[]model.Cluster](t, b, "cluster", "list") {
		b.run(t, 5*time.Minute, "cluster", "delete", c.ID, "--delete-volumes", "--yes")
	}
}
