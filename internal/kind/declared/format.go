package declared

import "github.com/pleiad/pleiad/internal/input/yamlfile"

// The formats of a kind's folder. Users' images store folders, so Pleiad reads every format up to
// the newest.
const (
	// firstFormat is also that of a folder that names none.
	firstFormat  = 1
	newestFormat = 1
)

// decode fills the spec from the text of kind.yaml. A newer format is the only problem that it
// reports about such a file, because the unknown keys in it are no mistakes.
func (s *spec) decode(text string) (*yamlfile.File, error) {
	source, err := yamlfile.Read(specFile, []byte(text), s)
	switch {
	case s.Format == nil:
		return source, err
	case *s.Format > newestFormat:
		return nil, source.Errorf("format", "the folder has format %d, and this release of Pleiad reads up to format %d; upgrade Pleiad",
			*s.Format, newestFormat)
	case err == nil && *s.Format < firstFormat:
		return nil, source.Errorf("format", "there is no format %d; write \"format: %d\"", *s.Format, newestFormat)
	}
	return source, err
}
