package e2e

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

var databaseGB = flag.Int("database-gb", 0, "run TestLargeDatabase with this many GB")

// longerThan is above the deadlines of requests, of scripts without a timeout, and of their loops.
const longerThan = 130 * time.Second

// TestLargeDatabase takes a PostgreSQL with much data and a slow network through a backup, a restore, new standbys and a failover.
func TestLargeDatabase(t *testing.T) {
	if *databaseGB == 0 {
		t.Skip("run it with `make test-large-database`")
	}
	d := database{newKindTrial(t, databaseBox(t), "../../kinds/postgresql")}
	d.shape, d.options = map[string]int{"server": 1, "replica": 0}, []string{"--data-disk-size", fmt.Sprint(3 * *databaseGB)}
	check(t, os.Remove(filepath.Join(d.client.root, "test", "prove.sh"))) // it expects read replicas
	rows := *databaseGB << 17                                             // one for each page

	slowly := func(what string, step func(*testing.T)) kindStage {
		return kindStage{what, func(t *testing.T) {
			began := time.Now()
			step(t)
			if took := time.Since(began); took < longerThan {
				t.Errorf("got a %s of %s, want a throttle that makes it last %s", what, took, longerThan)
			}
		}}
	}
	// throttle lets so many bytes arrive or leave in a little more than longerThan.
	throttle := func(t *testing.T, hook, match string, bytes int) {
		rate := bytes / int(longerThan.Seconds()*1.1) >> 10
		d.on(t, d.holder(t), fmt.Sprintf(`nft 'table ip slow; delete table ip slow
table ip slow { chain c { type filter hook %s priority 0; %s limit rate over %d kbytes/second drop; }; }'`, hook, match, rate))
	}

	var backup model.ClusterBackup
	d.run(t, []kindStage{
		{"create", d.create},
		{"fill", func(t *testing.T) {
			d.b.run(t, time.Minute, "cluster", "backup", "schedule", d.name, "--every", "168h")
			d.sql(t, "CREATE TABLE large (n int, body bytea) WITH (fillfactor = 10)")
			for range *databaseGB { // a page has 640 random bytes
				d.sql(t, `INSERT INTO large SELECT n, (SELECT string_agg(sha512((random() + n + i)::text::bytea), '') FROM generate_series(1, 10) i)
FROM generate_series(1, 131072) n`)
			}
			d.expect(t, "large|t", fmt.Sprintf(`sql -c 'VACUUM FREEZE large' -c "SELECT 'large', pg_table_size('large') >= %d"`, *databaseGB<<30))
		}},
		slowly("backup", func(t *testing.T) {
			throttle(t, "output", "oifname != lo tcp sport != 5432", rows*640)
			d.underWrites(t, func() { backup = backUpWithin(t, d, 30*time.Minute) })
		}),
		slowly("restore", func(t *testing.T) {
			throttle(t, "input", "iifname != lo tcp dport != 5432", rows*640)
			d.b.run(t, 30*time.Minute, "cluster", "backup", "restore", backup.ID, "--time", "latest", "--skip-last-backup")
			d.verify(t, "restored")
		}),
		slowly("resize", func(t *testing.T) {
			throttle(t, "output", "oifname != lo tcp sport 5432", 2**databaseGB<<30)
			d.underWrites(t, func() { d.resize(t, "server", 3) })
		}),
		{"failover", func(t *testing.T) {
			d.on(t, d.holder(t), "nft delete table ip slow")
			d.loseVoter(t)
			d.expect(t, fmt.Sprint(rows), "sql -c 'SELECT count(*) FROM large'")
		}},
		{"delete", d.delete},
	})
}

func backUpWithin(t *testing.T, d database, timeout time.Duration) model.ClusterBackup {
	t.Helper()
	d.b.run(t, timeout, "cluster", "backup", "create", d.name, "--name", "large")
	return get[model.ClusterBackup](t, d.b, "cluster", "backup", "show", "large")
}
