package e2e

import (
	"regexp"
	"strings"
	"testing"
	"time"
)

// TestMistakes makes the mistakes that would lose a database, and takes each back with the command that Pleiad prints.
func TestMistakes(t *testing.T) {
	b := databaseBox(t)
	for _, kind := range []string{"postgresql", "valkey"} {
		t.Run(kind, func(t *testing.T) {
			goThrough(t, b, kind, kind, map[string]int{"server": 3, "replica": 0}, []mishap{
				{"wrong restore", undoRestore}, {"deletion with the disks", undoFromLastBackup},
			})
		})
	}
}

// followAdvice runs a command, and then the last one that its output names.
func followAdvice(t *testing.T, b *box, args ...string) {
	t.Helper()
	began := time.Now()
	out := b.run(t, 15*time.Minute, append(args, "--yes", "-o", "table")...)
	advice := regexp.MustCompile(`run "pleiad ([^"]+)"`).FindAllStringSubmatch(out, -1)
	if advice == nil {
		t.Fatalf("got %s, want a command that undoes it", out)
	}

	undoing := time.Now()
	b.run(t, 15*time.Minute, strings.Fields(advice[len(advice)-1][1])...)
	t.Logf("%s took %.0f s, and undoing it %.0f s", args, undoing.Sub(began).Seconds(), time.Since(undoing).Seconds())
}

func undoRestore(t *testing.T, d database) {
	d.b.run(t, 5*time.Minute, "cluster", "backup", "create", d.name, "--name", d.name+"-old")
	d.client.write(t, "after-the-backup")
	followAdvice(t, d.b, "cluster", "backup", "restore", d.name+"-old")
}

func undoFromLastBackup(t *testing.T, d database) {
	d.client.write(t, "before-the-deletion")
	followAdvice(t, d.b, "cluster", "delete", d.name, "--delete-volumes")
}
