package files

import (
	"regexp"
	"testing"

	"github.com/pleiad/pleiad/internal/store"
)

// undo runs a deletion, and returns the command that it names.
func (s *site) undo(deletion string) string {
	s.T.Helper()
	out := s.run(0, deletion+" --yes", "To undo the deletion")
	return regexp.MustCompile(`run "pleiad (.+)"`).FindStringSubmatch(out)[1]
}

func TestEachDeletionNamesItsUndo(t *testing.T) {
	s := newDataSite(t)
	s.run(0, "cluster check shop", "undo is off", "--undo-days 7")
	s.typing(t, "n").run(0, "disk delete data", "This cannot be undone")
	s.run(1, "deployment update --undo-days 366", "0 to 365")

	s.run(0, "deployment update --undo-days 7 --undo-limit 1TB")
	s.run(0, "deployment show", "7 days, up to 1024 GB")
	s.run(0, "cluster check shop", "!undo")
	s.typing(t, "n").run(0, "disk delete data", "'pleiad deleted restore NAME' undoes this until")

	var commands []string
	for _, deletion := range []string{"cluster delete db --delete-volumes", "vm delete box", "disk delete data"} {
		commands = append(commands, s.undo(deletion))
	}
	s.run(0, "deleted list", "acme/web", "db", "box", "data")
	s.run(0, "deleted list --project other", "!acme/web")
	s.run(0, "deleted show db", "3 data disks")

	for _, command := range commands {
		s.run(0, command)
		s.run(1, command, "DeletedNotFound")
	}
	s.run(0, "diff -f DIR")

	s.run(0, s.undo("cluster delete shop"), "starts empty")
}

func TestContributorCannotDestroyADatabase(t *testing.T) {
	s := newDataSite(t)
	s.run(0, "project iam add web --principal carl --role contributor")
	carl := s.as("carl")

	carl.typing(t, "n").run(0, "cluster delete db --delete-volumes", "You do not own the cluster")
	restore := carl.undo("cluster delete db --delete-volumes")
	carl.run(1, "deleted purge db --yes", "the role owner")
	s.as("stranger").run(0, "deleted list", "!db")
	s.as("vic").run(1, restore, "the role contributor")

	s.typing(t, "n").run(0, "deleted purge db", "its 3 disks: db/db-server", "Are you sure")
	s.run(0, "host suspend h1")
	s.run(1, restore, "!comes back")
	s.run(0, "host resume h1")
	carl.run(0, restore, "comes back from 3 data disks")

	s.run(0, "cluster delete db --delete-volumes --yes", "!To undo the deletion", "--from-backup")
	if left := all(s, store.Remains); len(left) > 0 {
		t.Errorf("got %d remains after an owner's deletion, want none", len(left))
	}
}

func TestQuestionCountsWhatGoesWithAnImage(t *testing.T) {
	s := newDataSite(t)
	s.run(0, "deployment update --undo-days 1")
	s.undo("vm delete box")
	image := all(s, store.Remains)[0].VM.SourceImageID

	s.undo("cluster delete shop")
	s.run(0, "deployment disable-cluster-type --type KUBERNETES --yes")
	s.typing(t, "n").run(0, "image delete "+image, "1 of the recently deleted VMs and disks")
}

func TestRestoreUnderAnotherName(t *testing.T) {
	s := newDataSite(t)
	restore := s.undo("cluster delete db")
	s.apply()

	s.run(1, restore, "NameTaken", "--name")
	s.run(0, restore+" --name db-old", "3 data disks")
	s.run(0, "disk list", "db-old/db-old-server-0", "db/db-server-0")
}
