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

// moved redirects the pages that earlier releases had. Bookmarks and older programs still use these addresses.
var moved = map[string]string{
	"develop/conformance":        "develop/slow-tests#kubernetes-conformance",
	"hosts/debian":               "hosts/node-defaults#debian-in-the-nodes",
	"operate/backup-storage":     "operate/backup-and-restore#backups-in-s3-compatible-storage",
	"operate/dns-and-time":       "operate/proxy#dns-and-time",
	"operate/identity-providers": "operate/sign-in#single-sign-on",
	"operate/passwords":          "operate/proxy#passwords",
	"operate/sizing":             "operate/server#sizing",
	"reference/build-times":      "develop/slow-tests#build-and-test-times",
	"reference/essentials":       "use/nodes#essentials",
	"reference/kind-backups":     "reference/kind-data#backups-of-a-kind",
	"security/web":               "security/threat-model#security-of-the-web-page",
	"use/fleet-upgrades":         "use/upgrades#upgrading-many-clusters",
	"use/kubernetes-network":     "use/kubernetes-settings#a-name-or-a-load-balancer-for-the-api",
	"use/safe-changes":           "use/api#safe-changes-from-programs",
}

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
			s.index.add(d, weightOf(address(file)))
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
