package manual

import (
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/web"
)

// shipped is the manual as a server shows it.
var shipped = New(web.Files())

func shippedSite(t testing.TB) *site {
	t.Helper()
	s, err := shipped.site()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestEveryLinkWorksWithoutInternet(t *testing.T) {
	s := shippedSite(t)
	reference := regexp.MustCompile(`<(\w+) [^>]*(?:href|src)="([^"#]*)#?([^"]*)"`)
	for from := range s.documents {
		for _, m := range reference.FindAllStringSubmatch(get(t, shipped, from).Body.String(), -1) {
			element, target, anchor := m[1], m[2], m[3]
			if target == "" {
				target = from
			}
			_, assetErr := fs.Stat(web.Files(), target[1:])
			leaves := element == "a" && (target == "/" || strings.HasPrefix(target, "https://"))
			if leaves || assetErr == nil || s.attachments[target] != nil {
				continue
			}
			if d, ok := s.documents[target]; !ok || anchor != "" && !strings.Contains(string(d.Body), `id="`+anchor+`"`) {
				t.Errorf("%s: got %s, want a target on the server", from, m[0])
			}
		}
	}
}

func TestEveryPageIsListedAndWhole(t *testing.T) {
	s := shippedSite(t)
	for address, d := range s.documents {
		if address != home && !slices.ContainsFunc(s.chapters, func(c section) bool { return c.LinksTo(address) }) {
			t.Errorf("got no link to %s in %s, want one", address, contentsFile)
		}
		for line := range strings.Lines(string(d.Body)) {
			if strings.Index(line, "<!-- raw HTML omitted") > 0 {
				t.Errorf("%s: got %q, want angle brackets only inside backticks", address, line)
			}
		}
	}
}

func TestEveryTypeLeadsToItsPage(t *testing.T) {
	// STORAGE stands for an operator's own type that has the name of an unrelated page.
	pages := map[string]string{"KUBERNETES": clustersPage, "STORAGE": clustersPage}
	kinds, err := filepath.Glob("../../../kinds/*/kind.yaml")
	if len(kinds) == 0 {
		t.Fatalf("got no kinds, error %v; want some", err)
	}
	for _, file := range kinds {
		name := filepath.Base(filepath.Dir(file))
		pages[strings.ToUpper(name)] = "/manual/use/" + name
	}
	for clusterType, want := range pages {
		got := get(t, shipped, "/manual/types/"+clusterType).Header().Get("Location")
		if got != want || get(t, shipped, want).Code != http.StatusOK {
			t.Errorf("%s: got to %q, want the page %s", clusterType, got, want)
		}
	}
}

// testdata/searches.txt has searches in the terms of the field, each with the pages that answer it. It is model-labelled.
func TestSearchFindsWhatPeopleAsk(t *testing.T) {
	text, err := os.ReadFile("testdata/searches.txt")
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(text)) {
		query, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		results := shippedSite(t).index.search(termsOf(query)).best

		var first []string
		for _, r := range results[:min(3, len(results))] {
			page, _, _ := strings.Cut(strings.TrimPrefix(r.Address, home+"/"), "#")
			first = append(first, page)
		}
		if !slices.ContainsFunc(strings.Fields(want), func(page string) bool { return slices.Contains(first, page) }) {
			t.Errorf("%q: got %q first, want one of %s among them", query, first, want)
		}
	}
}

func TestShortTermsAreWholeWords(t *testing.T) {
	for text, want := range map[string]bool{"the WAL.": true, "two WALs": true, "a wall": false} {
		if got := wordsOf(text).hasTerm(termsOf("wal")[0]); got != want {
			t.Errorf("%q: got %t, want %t", text, got, want)
		}
	}
}

func TestPagesOfReleasesLeadToTheirTopics(t *testing.T) {
	for old := range moved {
		page, anchor, _ := strings.Cut(get(t, shipped, home+"/"+old).Header().Get("Location"), "#")
		if !strings.Contains(string(shippedSite(t).documents[page].Body), `id="`+anchor+`"`) {
			t.Errorf("%s: got to %s#%s, want a heading of the manual", old, page, anchor)
		}
	}
}
