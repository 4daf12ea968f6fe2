package kinds

import (
	"cmp"
	"io/fs"
	"strings"
	"sync"

	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// mends lists the corrections of released folders. docs/reference/kind-scripts.md says how to add one.
var mends = []mend{{
	// Each backup left a replication slot behind, until no further one could be created. A recovery put two histories into
	// one change log, and a restore lost the last commits. A switchover could hang, fail, or lose a subscriber's slot.
	//
	// The scripts must also work on a node that has kept its files.
	folder: "postgresql", release: "v0.6.0",
	digest: "d231082ff69484b56617acf805d1630de7fa3a7375170b195e9c45511590e1f1",
	take: []taken{
		{path: "files/etc/patroni/grants.sql", was: "96c8cfd5eb7c15bd80c45c17680f92745038a62cac3c747085c4d8ec723def1d"},
		{path: "files/etc/patroni/logins.sql", was: "104a40849ca8562efba0368f14bc3991a997e098b61672c74c223de7f2e5694b"},
		{path: "files/etc/systemd/system/patroni.service", was: "4b64210358c3e28511af0c748553edf47c06674cd4ad265efa30390f05238bad"},
		{path: "files/usr/local/lib/changes.sh"},
		{path: "files/usr/local/lib/postgresql.sh", was: "d9af7b7fb48aec371d6bdedcdf891caec3b9800ff4b53ee6d7055fba6781fcb0"},
		{path: "files/usr/local/sbin/archive-log", was: "fe25c792126e0984506fa250944bea5e310ba4c6eccbe7adf4ea746f8ca14527"},
		{path: "files/usr/local/sbin/assume-role", was: "ad1025d535eee580688de60d32756bdd30965eb6165998cfb5dda394015ad87d"},
		{path: "files/usr/local/sbin/dismiss-consumers", was: "3505350dc88916233da515f342992cdf4a0ae2bbc81bae3fd87f7a234a48fa4e"},
		{path: "files/usr/local/sbin/has-current-data", was: "2f3cbc4d37508ec34a435cace892e2b681d7644007be7df3b007b9baf66e204d"},
		{path: "files/usr/local/sbin/mark-log", was: "5f668e5bf3a7d5d37a683196366a33d956eba24b01615b00937e502fd264a229"},
		{path: "files/usr/local/sbin/save-last-changes"},
		{path: "files/usr/local/sbin/start-patroni"},
		{path: "files/usr/local/sbin/tend-summarizer"},
		{path: "files/usr/local/sbin/update-grants", was: "151d653d2797a114a42476606b16e16b0b17d363253d844fc45d301d78c2e181"},
		{path: "files/usr/share/postgresql/17/extension/pleiad--1.sql"},
		{path: "files/usr/share/postgresql/17/extension/pleiad.control"},
		{path: "kind.yaml"},
		{path: "parameters.yaml"},
		{path: "scripts/apply.sh"},
		{path: "scripts/backup.sh"},
		{path: "scripts/before-test.sh"},
		{path: "scripts/check.sh"},
		{path: "scripts/claim.sh"},
		{path: "scripts/convert.sh"},
		{path: "scripts/cut-over.sh"},
		{path: "scripts/drain.sh"},
		{path: "scripts/dump.sh"},
		{path: "scripts/extract.sh"},
		{path: "scripts/found.sh"},
		{path: "scripts/handover.sh"},
		{path: "scripts/history.sh"},
		{path: "scripts/import.sh"},
		{path: "scripts/parameters.sh"},
		{path: "scripts/ready.sh"},
		{path: "scripts/rehearse.sh"},
		{path: "scripts/rejoin.sh"},
		{path: "scripts/rekey.sh"},
		{path: "scripts/replay.sh"},
		{path: "scripts/restore.sh"},
		{path: "scripts/review.sh"},
		{path: "scripts/revive.sh"},
		{path: "scripts/slots.sh"},
		{path: "scripts/source.sh"},
		{path: "scripts/stop-following.sh"},
		{path: "scripts/switchover.sh"},
		{path: "scripts/test-restore.sh"},
		{path: "scripts/unpack.sh"},
		{path: "scripts/upgrade.sh"},
		{path: "templates/haproxy.cfg"},
		{path: "templates/patroni.yml"},
		{path: "templates/shared.json"},
	},
	run: ". scripts/slots.sh\nsystemctl try-restart mark-log.service\n[ -e /data/postgresql/standby.signal ] || drop_leaked_slots",
}, {
	// The timeouts were too short for much data. Nothing showed that a backup was damaged, or that the memory was full.
	folder: "valkey", release: "v0.6.0",
	digest: "0e95e5b35f4c9332f80b7288626e485928680d7ec562bb3034d90008f7148c43",
	take: []taken{
		{path: "kind.yaml"},
		{path: "parameters.yaml"},
		{path: "scripts/apply.sh"},
		{path: "scripts/backup.sh"},
		{path: "scripts/before-test.sh"},
		{path: "scripts/import.sh"},
		{path: "scripts/rekey.sh"},
		{path: "scripts/review.sh"},
		{path: "scripts/test-restore.sh"},
		{path: "scripts/trial.sh"},
		{path: "templates/parameters"},
		{path: "templates/sentinel.conf"},
		{path: "templates/users.acl"},
		{path: "templates/valkey.conf"},
	},
}}

// mend says what the images of a released folder take from today's.
type mend struct {
	folder, release string
	// digest and run are those of declared.Mend.
	digest, run string
	take        []taken
}

// taken is a file that replaces or joins those of a released folder.
type taken struct {
	// path is kind.yaml, parameters.yaml, or a path below scripts/, templates/ or files/.
	path string
	// from is the file in today's folder, if the one at path needs a newer image.
	from string
	// was is the SHA-256 of the released version of a file below files/, if there was one.
	was string
}

// Mends returns the corrections that a server applies to the images of released folders.
var Mends = sync.OnceValue(func() (all []declared.Mend) {
	for _, m := range mends {
		read, err := m.read(Folder(m.folder))
		if err != nil {
			panic(err) // cannot happen: the tests read the same files
		}
		all = append(all, read)
	}
	return all
})

func (m mend) read(folder fs.FS) (declared.Mend, error) {
	out := declared.Mend{Digest: m.digest, Run: m.run, Definition: map[string]string{}}
	for _, f := range m.take {
		text, err := readText(folder, cmp.Or(f.from, f.path))
		if err != nil {
			return out, err
		}

		if onNode, isInImage := strings.CutPrefix(f.path, "files"); isInImage {
			file := plan.File{Path: onNode, Mode: modeOf(text), Content: []byte(text)}
			out.Files = append(out.Files, declared.MendedFile{File: file, Was: f.was})
		} else {
			out.Definition[f.path] = text
		}
	}
	return out, nil
}

// modeOf returns the mode that the image builder gives a text file.
func modeOf(text string) string {
	if strings.HasPrefix(text, "#!") {
		return "0755"
	}
	return "0644"
}
