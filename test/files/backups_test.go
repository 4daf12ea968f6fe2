package files

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

const logged = `type: LOGGED
endpoint: {scheme: tcp, port: 5432}
backups: {format: tar, changeLog: true}
roles: [{name: server, group: controlPlane, ready: ping, ports: ["5432"], backup: save, unpack: read, restore: load}]
access: {}
`

// newLoggedSite has the cluster db, whose type has a change log.
func newLoggedSite(t *testing.T) *site {
	s := newSite(t)
	s.Nodes.Do = func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
		if step.Transfer == nil || !step.Transfer.Upload {
			return nil
		}
		return s.controller.Backups.StreamBackup(ctx, node.NodeID, step.Transfer.BackupID, strings.NewReader("data"))
	}
	s.write("images/logged", string(must(io.ReadAll(controltest.KindImage(t, "LOGGED", "v1.0.0", logged)))))
	s.run(0, "image create DIR/images/logged --name logged")
	s.describe(inProject("Cluster", "db", "type: logged"))
	s.apply()
	return s
}

// backUp takes a backup, and changes its record.
func (s *site) backUp(name string, change func(*model.ClusterBackup)) {
	id := strings.TrimSpace(s.run(0, "-n cluster backup create db --name "+name))
	controltest.Await(s.World, store.ClusterBackups, "the log to continue the backup", func() bool {
		return must(store.ClusterBackups.Get(s.Store, id)).RecoverableUntil != 0
	})
	s.Update(func(tx *store.Tx) error {
		b := must(store.ClusterBackups.Get(tx, id))
		change(b)
		return store.ClusterBackups.Put(tx, b)
	})
}

func TestCheckLooksAtTheBackupsOfADatabase(t *testing.T) {
	s := newLoggedSite(t)
	s.run(0, "cluster backup schedule db --off")
	s.run(0, "cluster check db", "scheduled backups are off")
}

func TestOnlyARetentionShortensTheChangeLog(t *testing.T) {
	s := newLoggedSite(t)
	s.backUp("old", func(b *model.ClusterBackup) { b.ReceivedTime -= 3 * 60 * 60 * 1000 })

	s.run(0, "cluster backup schedule db --every 5m", "24h0m0s of changes")
	s.run(0, "cluster backup schedule db --every 6h --keep 28", "168h0m0s of changes")
	s.run(0, "cluster backup schedule db --retention 2d", "48h0m0s of changes")
	s.run(0, "cluster backup schedule db --keep 200", "48h0m0s of changes")
	s.run(0, "-n cluster backup schedule db", "true\t6h0m0s\t200\n")
	s.run(1, "cluster backup schedule db --retention 5y", "200 weeks")
	s.run(2, "cluster backup schedule db --retention 1h", "give up restoring cluster db to the times before")

	s.describe(inProject("Cluster", "db", "type: logged, backups: {retentionMinutes: 60}"))
	s.run(5, "diff -f DIR", "shortens the change log", "LOSS OF DATA")
}

func TestTenantOwnerRestoresFromADeletedProject(t *testing.T) {
	s := newLoggedSite(t)
	s.backUp("last", func(b *model.ClusterBackup) { b.Scheduled = true })
	s.write("password", "a long password")
	s.run(0, "user create ada --password-file DIR/password")
	s.run(0, "user create bob --password-file DIR/password")
	s.run(0, "access grant ada owner tenant/acme")
	s.run(0, "access grant bob owner project/web")
	ada, bob := s.as("ada"), s.as("bob")

	bob.run(0, "cluster delete db --yes")
	ada.run(0, "project delete web --yes")
	ada.run(0, "cluster backup list --deleted", "last", "web", "Expires")
	bob.run(0, "cluster backup list --deleted", "!last")

	ada.run(0, "project create next --percent 100")
	ada.run(1, "cluster create --name db --from-backup db", "cluster of the deleted project web")
	ada.run(0, "cluster create --name db --from-backup last")
}
