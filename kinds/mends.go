package kinds

import (
	"cmp"
	"io/fs"
	"strings"
	"sync"

	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/plan"
)

// mends lists the corrections of released folders. docs/develop/mending-a-kind.md says how to add one.
var mends = []mend{{
	// Each backup left a replication slot behind, until no further one could be created.
	folder: "postgresql", release: "v0.6.0",
	digest: "d231082ff69484b56617acf805d1630de7fa3a7375170b195e9c45511590e1f1",
	take:   []taken{{path: "scripts/backup.sh"}, {path: "scripts/slots.sh"}},
	run:    ". scripts/slots.sh\n[ -e /data/postgresql/standby.signal ] || drop_leaked_slots",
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
	// path is kind.yaml, or a path below scripts/, templates/ or files/.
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
