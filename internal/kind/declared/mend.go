package declared

import (
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

//go:embed scripts/mend.sh
var mendScript string

const (
	stepMendStage   = "mend-stage"
	stepMendInstall = "mend-install"
	stepMend        = "mend"

	// mendDir has the corrected files in new/, and those that they have replaced in original/.
	mendDir = "/var/lib/pleiad/mend"
)

// Mend corrects a released folder for the clusters that run its images, so that they need no new one.
type Mend struct {
	// Digest is that of the definition in these images. A changed folder has another one.
	Digest string
	// Definition has the files that replace or join those of the definition, by path.
	Definition map[string]string
	// Files replace or join those that the folder's files/ has put on the nodes.
	Files []MendedFile
	// Run is like a script in kind.yaml, and may be empty. Each member runs it in the background, to
	// undo what the fault has left behind. It must be safe to repeat.
	Run string
}

// MendedFile is the corrected version of a file in an image.
type MendedFile struct {
	plan.File
	// Was is the SHA-256 of the released version, or "" if the release had no such file.
	Was string
}

// Digest identifies a set of files by their paths and contents.
func Digest(files map[string]string) string {
	sum := sha256.New()
	for _, path := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(sum, "%q %q\n", path, files[path])
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// nodeMend is the part of a Mend that nodes carry out. The zero value does nothing.
type nodeMend struct {
	files  []MendedFile
	script *script
}

// load returns the kind of a released definition with its corrections.
func (m Mend) load(released map[string]string) (*Kind, error) {
	definition, from := maps.Clone(released), originOf(released)
	maps.Copy(definition, m.Definition)
	k, err := load(definition, from)
	if err != nil {
		return nil, err
	}

	k.mend.files = m.Files
	if m.Run == "" {
		return k, nil
	}

	k.mend.script = &script{Run: m.Run}
	l := &loader{files: definition, origin: from, kind: k}
	l.compileScript(stepMend, k.mend.script)
	return k, errors.Join(l.errs...)
}

// fileSteps put the corrected files in place. They come before all steps that could use them.
func (m nodeMend) fileSteps() []plan.Step {
	if len(m.files) == 0 {
		return nil
	}

	stage := plan.Step{ID: stepMendStage, Title: "Receive the corrected files"}
	args := []string{mendDir}
	for _, f := range m.files {
		args = append(args, f.Path, f.Was)
		f.Path = mendDir + "/new" + f.Path
		stage.Files = append(stage.Files, f.File)
	}

	install := plan.Step{ID: stepMendInstall, Title: "Correct the image's files", Command: &plan.Command{Argv: shell(mendScript, args...)}}
	return []plan.Step{stage, nodestate.WithVariable(install, "FILES", stage.Hash())}
}

// appendMend adds the script of a node's mend to the end of its plan, where a failure holds up nothing.
func appendMend(c *cluster) {
	for _, n := range c.Wanted {
		mend := c.roleOf(n).kind.mend
		hasFiles := len(mend.files) == 0 || n.Done(stepMendInstall)
		if mend.script != nil && n.Member && hasFiles {
			n.Append(nodestate.LaneSystem, mend.script.step(c.scopeOf(n), stepMend, "Undo the effects of a corrected fault"))
		}
	}
}
