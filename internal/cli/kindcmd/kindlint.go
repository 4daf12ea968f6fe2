package kindcmd

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/kinds"
)

// lintKind prints what is probably wrong with a kind, and returns what certainly is.
func lintKind(warnings io.Writer, k *declared.Kind, folder fs.FS) error {
	var mistakes []error
	for _, r := range declared.Lint(k, namesInRecipe(folder)) {
		if r.Certain {
			mistakes = append(mistakes, r.Err)
		} else {
			_, _ = fmt.Fprintln(warnings, "Warning:", kit.OneLine(r.Err.Error()))
		}
	}
	for _, shipped := range kinds.Offers() {
		if shipped.Type == k.Type() && shipped.Title != k.Describe().Title {
			_, _ = fmt.Fprintf(warnings, "Warning: kind.yaml: the type %s ships with Pleiad, so its clusters could be changed to this kind; choose another type\n", k.Type())
		}
	}
	return errors.Join(mistakes...)
}

var nameInRecipe = regexp.MustCompile(`[\w-]+`)

// namesInRecipe returns the words of the recipe and of the paths in files/. checkRecipe reports their errors.
func namesInRecipe(folder fs.FS) []string {
	_, data, _ := folderfile.Read(folder, "recipe.yaml")
	text, _ := input.Text(data)
	names := nameInRecipe.FindAllString(text, -1)
	_ = fs.WalkDir(folder, "files", func(name string, _ fs.DirEntry, err error) error {
		names = append(names, nameInRecipe.FindAllString(path.Base(name), -1)...)
		return err
	})
	return names
}
