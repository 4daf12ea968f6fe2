package manual

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	linkPattern    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	headingPattern = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor    = regexp.MustCompile(`[^\pL\pN _-]`)
	// mentionPattern matches a page of ours in any file, but not the end of another site's URL.
	mentionPattern = regexp.MustCompile(`(?:^|[^\w/]|\.\./)(docs/[\w/-]+\.md(?:#[\w-]+)?)`)
)

// links returns the page's links within the repository, as paths from its root with their anchors.
func (p Page) links() (targets []string) {
	prose, _ := p.Split()
	for _, m := range linkPattern.FindAllStringSubmatch(prose, -1) {
		switch target := m[1]; {
		case strings.Contains(target, "://"):
		case strings.HasPrefix(target, "#"):
			targets = append(targets, p.Path+target)
		default:
			targets = append(targets, path.Join(path.Dir(p.Path), target))
		}
	}
	return targets
}

// anchors returns the names that forges such as GitHub give to the page's headings.
func (p Page) anchors() (names []string) {
	prose, _ := p.Split()
	seen := map[string]int{}
	for _, m := range headingPattern.FindAllStringSubmatch(prose, -1) {
		base := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		name := base
		if n := seen[base]; n > 0 {
			name += "-" + strconv.Itoa(n)
		}
		seen[base]++
		names = append(names, name)
	}
	return names
}

func checkTarget(t *testing.T, from, target string) {
	t.Helper()
	file, anchor, hasAnchor := strings.Cut(target, "#")
	if _, err := os.Stat(filepath.Join(root, file)); err != nil {
		t.Errorf("%s refers to %s, which does not exist", from, file)
	} else if hasAnchor && !slices.Contains(Page{file, read(t, file)}.anchors(), anchor) {
		t.Errorf("%s refers to %s, which has no heading #%s", from, file, anchor)
	}
}

func TestLinks(t *testing.T) {
	for _, p := range Pages(t) {
		for _, target := range p.links() {
			checkTarget(t, p.Path, target)
		}
	}
}

// TestMentions checks the pages that messages, comments and scripts send their readers to.
func TestMentions(t *testing.T) {
	for _, file := range files(t) {
		text := read(t, file)
		if !strings.Contains(text, "docs/") {
			continue
		}
		for _, m := range mentionPattern.FindAllStringSubmatch(text, -1) {
			checkTarget(t, file, m[1])
		}
	}
}

func TestEveryPageIsReachable(t *testing.T) {
	unseen := map[string]Page{}
	for _, p := range Pages(t) {
		unseen[p.Path] = p
	}
	for queue := []string{"README.md"}; len(queue) > 0; queue = queue[1:] {
		file, _, _ := strings.Cut(queue[0], "#")
		if p, ok := unseen[file]; ok {
			delete(unseen, file)
			queue = append(queue, p.links()...)
		}
	}
	for file := range unseen {
		t.Errorf("no chain of links leads from README.md to %s", file)
	}
}

func TestPagesAreShort(t *testing.T) {
	for _, p := range Pages(t) {
		limit := 210
		if p.Path == "README.md" {
			limit = 90
		}
		growsWithReleases := p.Path == "CHANGELOG.md"
		if lines := strings.Count(p.Text, "\n"); lines > limit && !p.Generated() && !growsWithReleases {
			t.Errorf("%s has %d lines, want at most %d: move a topic to a page of its own", p.Path, lines, limit)
		}
	}
}
