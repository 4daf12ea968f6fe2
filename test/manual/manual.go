// Package manual reads the repository's Markdown pages and keeps the generated ones current. Its
// tests check the manual. Those that need the tree of commands are in cmd/pleiad.
package manual

import (
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// root is the repository, as seen from the packages that test the manual.
const root = "../.."

// generatedMark starts the comment by which a page says that a test writes it.
const generatedMark = "<!-- Generated "

var update = flag.Bool("update", false, "rewrite the generated pages in docs/reference")

// Page is a Markdown file.
type Page struct {
	Path string // from the repository's root
	Text string
}

// Block is a fenced block of code.
type Block struct {
	Language, Text string
}

// Pages returns the README, the other Markdown files next to it, and all under docs/.
func Pages(t *testing.T) []Page {
	t.Helper()
	var pages []Page
	for _, path := range files(t) {
		if strings.HasSuffix(path, ".md") && (!strings.Contains(path, "/") || strings.HasPrefix(path, "docs/")) {
			pages = append(pages, Page{path, read(t, path)})
		}
	}
	return pages
}

// Generated reports whether a test writes the page.
func (p Page) Generated() bool { return strings.Contains(p.Text, "\n"+generatedMark) }

// Split separates the page's blocks of code from the rest.
func (p Page) Split() (prose string, blocks []Block) {
	var text strings.Builder
	inside := false
	for line := range strings.Lines(p.Text) {
		language, fence := strings.CutPrefix(strings.TrimSpace(line), "```")
		switch {
		case fence && !inside:
			inside, blocks = true, append(blocks, Block{Language: language})
		case fence:
			inside = false
		case inside:
			blocks[len(blocks)-1].Text += line
		default:
			text.WriteString(line)
		}
	}
	return text.String(), blocks
}

// CheckReference fails if the named page in docs/reference is out of date. With -update, it
// writes the file instead.
func CheckReference(t *testing.T, name, title, body string) {
	t.Helper()
	path := "docs/reference/" + name + ".md"
	want := "# " + title + "\n\n" + generatedMark + "by \"make docs\". -->\n\n" + strings.TrimSpace(body) + "\n"
	checkPage(t, path, want)
}

// CheckTable is CheckReference for a page of which only one table is generated: the one with the same header.
func CheckTable(t *testing.T, path, table string) {
	t.Helper()
	header, _, _ := strings.Cut(table, "\n")
	before, rest, found := strings.Cut(read(t, path), header)
	if !found {
		t.Fatalf("%s has no table with the header %s", path, header)
	}

	if _, after, isFollowed := strings.Cut(rest, "\n\n"); isFollowed {
		table += "\n" + after
	}
	checkPage(t, path, before+table)
}

func checkPage(t *testing.T, path, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(filepath.Join(root, path), []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if read(t, path) != want {
		t.Errorf("%s is out of date: run \"make docs\", and review the difference", path)
	}
}

// Row returns a row of a Markdown table.
func Row(cells ...string) string {
	escape := strings.NewReplacer("|", `\|`, "\n", " ")
	row := "|"
	for _, cell := range cells {
		row += " " + escape.Replace(cell) + " |"
	}
	return row + "\n"
}

// Header returns the first two lines of a Markdown table.
func Header(cells ...string) string {
	return Row(cells...) + strings.Repeat("|---", len(cells)) + "|\n"
}

// files returns the paths of the repository's files, without build results.
func files(t *testing.T) []string {
	t.Helper()
	skipped := []string{".git", ".cache", "bin", "dist", "node_modules"}
	var paths []string
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains(skipped, d.Name()):
			return fs.SkipDir
		case d.Type().IsRegular():
			paths = append(paths, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}
