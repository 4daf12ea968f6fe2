package api

import (
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// countedText counts how often it is encoded.
type countedText struct {
	text      string
	encodings *int
}

func (c countedText) MarshalText() ([]byte, error) {
	*c.encodings++
	return []byte(c.text), nil
}

func TestPageIsEncodedOnceAndLikeAList(t *testing.T) {
	for name, c := range map[string]struct {
		texts []string
		link  string
	}{
		"empty": {},
		"one":   {texts: []string{"a"}},
		"more":  {texts: []string{"<a> & \"b\"\n", "é\u2028"}, link: "/v1/vms?pageLink=a&b"},
	} {
		encodings := 0
		page := encodedPage[countedText]{nextLink: c.link}
		for _, text := range c.texts {
			if fits, err := page.add(&countedText{text, &encodings}); !fits || err != nil {
				t.Fatalf("%s: got %t and error %v, want the object to fit", name, fits, err)
			}
		}
		var got, want strings.Builder
		if err := marshal(&got, page); err != nil {
			t.Fatal(err)
		}
		if err := huma.DefaultJSONFormat.Marshal(&want, model.ResourceList[string]{Items: append([]string{}, c.texts...), NextPageLink: c.link}); err != nil {
			t.Fatal(err)
		}
		if got.String() != want.String() || encodings != len(c.texts) {
			t.Errorf("%s: got %q after %d encodings, want %q after %d", name, &got, encodings, &want, len(c.texts))
		}
	}
}

func TestFullPageTakesNoMoreObjects(t *testing.T) {
	var page encodedPage[string]
	huge := strings.Repeat("x", maxPageBytes)
	if fits, err := page.add(&huge); !fits || err != nil {
		t.Fatalf("first object: got %t and error %v, want it to fit", fits, err)
	}
	if fits, err := page.add(new("y")); fits || err != nil || string(page.items) != `"`+huge+`"` {
		t.Errorf("second object: got %t, error %v and %d bytes, want the page unchanged", fits, err, len(page.items))
	}
}
