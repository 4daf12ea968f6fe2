package api

import (
	"bytes"
	"io"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// maxPageBytes ends a page early, so that clients can read a list of large objects.
const maxPageBytes = 4 << 20

// encodedPage is a model.ResourceList[T] that keeps its items as JSON. They have to be encoded
// to learn the page's size, and the answer reuses that work.
type encodedPage[T any] struct {
	items    []byte // separated by commas
	count    int
	nextLink string
}

// documentPage makes the OpenAPI document describe an encodedPage as the list that clients see.
func documentPage[T any](s *server) {
	s.huma.OpenAPI().Components.Schemas.RegisterTypeAlias(reflect.TypeFor[encodedPage[T]](), reflect.TypeFor[model.ResourceList[T]]())
}

// add appends an object if it fits. The first one always fits.
func (p *encodedPage[T]) add(object *T) (fits bool, err error) {
	items := bytes.NewBuffer(p.items)
	if p.count > 0 {
		items.WriteByte(',')
	}
	if err := appendJSON(items, object); err != nil {
		return false, err
	}
	if p.count > 0 && items.Len() > maxPageBytes {
		return false, nil
	}
	p.items = items.Bytes()
	p.count++
	return true, nil
}

func (p encodedPage[T]) writeJSON(w io.Writer) error {
	end := bytes.NewBufferString("]")
	if p.nextLink != "" {
		end.WriteString(`,"nextPageLink":`)
		if err := appendJSON(end, p.nextLink); err != nil {
			return err
		}
	}
	end.WriteString("}\n")
	for _, part := range [][]byte{[]byte(`{"items":[`), p.items, end.Bytes()} {
		if _, err := w.Write(part); err != nil {
			return err
		}
	}
	return nil
}

// appendJSON encodes v like the body of an answer, but without the final newline.
func appendJSON(b *bytes.Buffer, v any) error {
	if err := huma.DefaultJSONFormat.Marshal(b, v); err != nil {
		return err
	}
	b.Truncate(b.Len() - 1)
	return nil
}

// marshal writes the body of an answer. An encodedPage is no json.Marshaler, because package
// json would scan its output again.
func marshal(w io.Writer, body any) error {
	if page, ok := body.(interface{ writeJSON(io.Writer) error }); ok {
		return page.writeJSON(w)
	}
	return huma.DefaultJSONFormat.Marshal(w, body)
}
