package manual

import (
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/manifest"
)

const filesIntroduction = `These are the keys of [the files that describe objects](../use/files.md). Each document also has the key "kind".

| note | meaning |
|---|---|
| required | The document must have the key. |
| replaces | Another value deletes the object, and creates it again. |
| initial | Only a new object gets the value. Another one causes a warning. |
| clears | Removing the key from the file removes the value from the object. |
| secret | The value is [a file or a variable](../use/files.md#secrets). |
`

func TestFilesReference(t *testing.T) {
	body := filesIntroduction
	for _, kind := range manifest.Kinds {
		body += "\n## " + string(kind) + "\n\n" + Header("key", "meaning", "notes") + fieldRows("", kind.Type())
	}
	CheckReference(t, "files", "The keys of files", body)
}

func fieldRows(prefix string, t reflect.Type) (rows string) {
	for _, f := range manifest.FieldsOf(t) {
		if f.Internal {
			continue
		}
		inner, path := f.Type, prefix+f.Key
		for suffixes := map[reflect.Kind]string{reflect.Map: ".NAME", reflect.Slice: "[]"}; inner.Kind() == reflect.Pointer || suffixes[inner.Kind()] != ""; {
			inner, path = inner.Elem(), path+suffixes[inner.Kind()]
		}
		isSecret := inner == reflect.TypeFor[manifest.Secret]()
		notes := map[string]bool{"required": f.Required, "replaces": f.Fixed, "initial": f.Initial, "clears": f.Clears, "secret": isSecret}
		maps.DeleteFunc(notes, func(_ string, applies bool) bool { return !applies })
		meaning := f.Tag.Get("doc")
		if len(f.Choices) > 0 {
			meaning += " Values: " + strings.Join(f.Choices, ", ") + "."
		}
		rows += Row("`"+path+"`", strings.TrimSpace(meaning), strings.Join(slices.Sorted(maps.Keys(notes)), ", "))
		if inner.Kind() == reflect.Struct && !isSecret {
			rows += fieldRows(path+".", inner)
		}
	}
	return rows
}

func TestDocumentsInTheManualAreValid(t *testing.T) {
	_, blocks := Page{Text: read(t, "docs/use/files.md")}.Split()
	for _, b := range slices.DeleteFunc(blocks, func(b Block) bool { return b.Language != "yaml" }) {
		sources, err := manifest.Read("block", []byte(b.Text))
		for _, s := range sources {
			err = errors.Join(err, manifest.Validate(s.Document))
		}
		if err != nil {
			t.Errorf("got %v, want valid documents in\n%s", err, b.Text)
		}
	}
}
