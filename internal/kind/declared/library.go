package declared

import (
	"maps"
	"slices"
	"sync"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// maxLoaded limits the memory of a Library. Installations have far fewer node images.
const maxLoaded = 256

// Library loads the definitions in node images, and keeps the results. The zero value is ready to use.
type Library struct {
	// Mends correct the definitions that they name. They must not change after the first use.
	Mends []Mend

	mu     sync.Mutex
	loaded []loaded
}

type loaded struct {
	definition map[string]string
	kind       *Kind
}

var _ kind.Library = (*Library)(nil)

// Of returns the kind that an image carries.
func (l *Library) Of(image *model.NodeImage) (kind.Kind, error) {
	k, err := l.load(image.Definition)
	if err != nil {
		return nil, err
	}
	return k, nil
}

func (l *Library) load(definition map[string]string) (*Kind, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := slices.IndexFunc(l.loaded, func(e loaded) bool { return maps.Equal(e.definition, definition) }); i >= 0 {
		return l.loaded[i].kind, nil
	}
	k, err := l.mendOf(definition).load(definition)
	if err != nil {
		return nil, err
	}
	k.library = l
	if len(l.loaded) == maxLoaded {
		l.loaded = slices.Delete(l.loaded, 0, 1)
	}
	l.loaded = append(l.loaded, loaded{definition, k})
	return k, nil
}

// mendOf returns the zero Mend, which corrects nothing, if a definition has none.
func (l *Library) mendOf(definition map[string]string) Mend {
	digest := Digest(definition)
	if i := slices.IndexFunc(l.Mends, func(m Mend) bool { return m.Digest == digest }); i >= 0 {
		return l.Mends[i]
	}
	return Mend{}
}

// kindOf returns the kind in another image of the same type, or k if that image carries none.
func (k *Kind) kindOf(image *model.NodeImage) *Kind {
	if k.library == nil || image == nil || len(image.Definition) == 0 {
		return k
	}
	other, err := k.library.load(image.Definition)
	if err != nil { // the server loaded it when it accepted the image
		return k
	}
	return other
}
