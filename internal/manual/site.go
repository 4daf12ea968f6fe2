package manual

import (
	"path"
	"slices"
	"strings"
)

const (
	// typesChapter is the heading in the table of contents above the pages of cluster types.
	typesChapter = "Other types of clusters"
	// clustersPage describes Kubernetes, and what all types have in common.
	clustersPage = home + "/use/clusters"
)

// site is the rendered manual. The keys of its maps are addresses.
type site struct {
	documents   map[string]document
	attachments map[string][]byte
	chapters    []section
	index       index
}

func newSite(files map[string][]byte) (*site, error) {
	s := &site{documents: map[string]document{}, attachments: map[string][]byte{}}
	for file, content := range files {
		if path.Ext(file) != ".md" {
			s.attachments[address(file)] = content
			continue
		}
		d, err := render(file, files)
		if err != nil {
			return nil, err
		}
		s.documents[address(file)] = d
		if file == contentsFile {
			s.chapters = d.Sections[1:]
		} else {
			s.index.add(d)
		}
	}
	return s, nil
}

// pageOfType returns the address of the page about a cluster type. An operator's own type has none,
// and gets the general one.
func (s *site) pageOfType(clusterType string) string {
	own := home + "/use/" + strings.ToLower(clusterType)
	for _, chapter := range s.chapters {
		if chapter.Title == typesChapter && chapter.LinksTo(own) {
			return own
		}
	}
	return clustersPage
}

// LinksTo reports whether the section has a link to the address.
func (s section) LinksTo(address string) bool {
	return slices.ContainsFunc(s.Links, func(l link) bool { return l.Address == address })
}
