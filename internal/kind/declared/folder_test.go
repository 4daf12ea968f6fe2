package declared

import (
	"io/fs"
	"os"
)

// Swarm uses most of the format, and has scenarios for all parts of the lifecycle.
var swarm = mustLoad(readFolder("../../../kinds/swarm"))

const roleManager = "manager"

// The symptoms of Swarm's nodes.
const (
	seenEngine   = "engine"
	seenLeft     = "left"
	seenLocked   = "locked"
	seenDemoted  = "demoted"
	seenNoQuorum = "no-quorum"
)

func readFolder(dir string) map[string]string {
	files, folder := map[string]string{}, os.DirFS(dir)
	err := fs.WalkDir(folder, ".", func(name string, d fs.DirEntry, err error) error {
		if name == "files" { // they go into the image, and not into its definition
			return fs.SkipDir
		}
		if err != nil || d.IsDir() {
			return err
		}
		data, err := fs.ReadFile(folder, name)
		files[name] = string(data)
		return err
	})
	if err != nil {
		panic(err)
	}
	return files
}

func mustLoad(definition map[string]string) *Kind {
	k, err := Load(definition)
	if err != nil {
		panic(err)
	}
	return k
}
