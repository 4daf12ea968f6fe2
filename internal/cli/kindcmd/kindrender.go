package kindcmd

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// renderedFiles has the results of a kind's templates, by ROLE/PATH.
type renderedFiles map[string][]byte

// add keeps the first content of each file that a step writes, or an invalid one.
func (r renderedFiles) add(k *declared.Kind, role string, step plan.Step) error {
	files, invalid := declared.Rendered(k, role, step)
	for _, f := range files {
		if _, known := r[role+f.Path]; !known || invalid != nil {
			r[role+f.Path] = f.Content
		}
	}
	return invalid
}

// show writes the files into a directory, or prints them for "-".
func (r renderedFiles) show(out *kit.Printer, dir string) error {
	if dir == "" || len(r) == 0 {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(r)) {
		if dir == "-" {
			out.Say("\n==> %s <==\n%s", name, strings.TrimSuffix(string(r[name]), "\n"))
			continue
		}
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, r[name], 0o644); err != nil {
			return err
		}
	}
	if dir != "-" {
		out.Say("\nWrote %s into %s.", model.Count(len(r), "file"), dir)
	}
	return nil
}
