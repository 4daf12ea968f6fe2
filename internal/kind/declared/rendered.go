package declared

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"path"
	"regexp"
	"slices"

	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Rendered returns the kind's own files that a step writes on a node of a role. The error is about
// those whose content is not what their extension promises.
func Rendered(k *Kind, roleName string, s plan.Step) ([]plan.File, error) {
	r, files := k.role(roleName), slices.Clone(s.Files)
	if c := s.Command; c != nil && s.ID == stepOnce+c.Creates {
		files = append(files, plan.File{Path: c.Creates, Content: c.Stdin})
	}
	files = slices.DeleteFunc(files, func(f plan.File) bool { return r.Files[f.Path].source() == "" })
	var errs []error
	for _, f := range files {
		if err := checkSyntax(f); err != nil {
			errs = append(errs, k.source.Errorf(r.pathOf("files."+f.Path), "%s gives an invalid file: %w", cmp.Or(r.Files[f.Path].Template, "the text"), err))
		}
	}
	return files, errors.Join(errs...)
}

// jsonComment matches what some programs allow in their JSON.
var jsonComment = regexp.MustCompile(`(?m)^\s*(//|#).*|\s// [^"\n]*$|(^|\s)/\*\s(?s:.*?)\*/`)

func checkSyntax(f plan.File) (err error) {
	if len(bytes.TrimSpace(f.Content)) == 0 {
		return nil
	}
	switch path.Ext(f.Path) {
	case ".yaml", ".yml":
		err = yamlfile.CheckSyntax(path.Base(f.Path), f.Content)
	case ".json":
		for values := json.NewDecoder(bytes.NewReader(jsonComment.ReplaceAll(f.Content, nil))); err == nil; {
			err = values.Decode(new(json.RawMessage))
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
	case ".xml":
		if invalid, ok := errors.AsType[*xml.SyntaxError](xml.Unmarshal(f.Content, new(struct{}))); ok && !bytes.Contains(f.Content, []byte("<!ENTITY")) {
			err = invalid
		}
	}
	return err
}
