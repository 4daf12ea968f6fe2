package manual

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf8"
)

func sample() *Handler {
	files := map[string][]byte{
		contentsFile: []byte("# Contents\n\n## Use\n\n- [Disks](use/data-disks.md)\n"),
		"docs/use/data-disks.md": []byte("# Disks\n\n[Start](../README.md#use), [a file](../../examples/a.yaml), [the `code`](../../main.go)\n" +
			"and [a site](https://example.com/a.md). <script>raw</script>\n\n" +
			"## The key `max_size`\n\n| flag | use |\n|---|--:|\n| `--data-disk` | upgrade `<b>` |\n\n" +
			"## Again\n\nA ramdisk has data.\n\n## Again\n\n```sh\nresize2fs\n```\n\n" +
			"## Long\n\nalpha " + strings.Repeat("filling ", 100) + "alpha omega " + strings.Repeat("filling ", 100)),
		"examples/a.yaml": []byte("a: b\n"),
	}
	return newHandler(func() (map[string][]byte, error) { return files, nil }, fstest.MapFS{})
}

func get(t testing.TB, h *Handler, address string) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	if err := h.Serve(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)); err != nil {
		t.Fatal(err)
	}
	return w
}

func searchFor(query string) string { return "/manual/search?q=" + url.QueryEscape(query) }

func TestAnswers(t *testing.T) {
	const page = "/manual/use/data-disks"
	h := sample()
	for _, c := range []struct {
		name, address string
		status        int
		want, absent  string
	}{
		{"link to a page", page, 200, `<a href="/manual#use">Start`, ""},
		{"link to an attachment", page, 200, `href="/manual/examples/a.yaml"`, ""},
		{"link to source code", page, 200, ", the <code>code</code>\n", "main.go"},
		{"link to another site", page, 200, `href="https://example.com/a.md"`, ""},
		{"raw HTML", page, 200, "raw", "<script>"},
		{"anchor", page, 200, `id="the-key-max_size"`, ""},
		{"repeated heading", page, 200, `id="again-1"`, ""},
		{"aligned cell", page, 200, `align="right"`, "style="},
		{"file name", page + ".md", 200, `aria-current="page">Disks`, ""},
		{"attachment", "/manual/examples/a.yaml", 200, "a: b\n", "<html"},
		{"moved page", "/manual/old/disks", 404, page + "#disks", ""},
		{"file outside the manual", "/manual/../go.mod", 404, "no page at this address", "module"},

		{"flag", searchFor("--data-disk"), 200, "<mark>--data-disk</mark>", "#again"},
		{"question", searchFor("How is UPGRADING?"), 200, "<mark>upgrade</mark> &lt;b&gt;", ""},
		{"block of code", searchFor("resize2fs"), 200, "#again-1", ""},
		{"words in different sections", searchFor("ramdisk upgrade"), 200, "No section has all", ""},
		{"unknown word", searchFor("ramdisk data demo-7"), 200, "<mark>ramdisk</mark>", "max_size"},
		{"end of a word", searchFor("mega"), 200, "none of these words", "<article>"},
		{"best passage", searchFor("alpha omega"), 200, "<mark>alpha</mark> <mark>omega</mark>", ""},
		{"no words", searchFor(" ?* "), 200, "Type a topic", "<article>"},
		{"markup", searchFor(`"><i>`), 200, `value="&#34;&gt;&lt;i&gt;"`, "<i>"},
		{"long search", searchFor(strings.Repeat("ü", 201)), 400, "201 characters, and the limit is 200", ""},
		{"code page", searchFor("gr\xfcn"), 400, "UTF-8", "\xfc"},
	} {
		w := get(t, h, c.address)
		body := w.Body.String()
		if w.Code != c.status || !strings.Contains(body, c.want) {
			t.Errorf("%s: got %d %s\nwant %d and %q", c.name, w.Code, body, c.status, c.want)
		}
		if c.absent != "" && strings.Contains(body, c.absent) {
			t.Errorf("%s: got %s\nwant no %q", c.name, body, c.absent)
		}
	}
}

func FuzzSearch(f *testing.F) {
	for _, seed := range []string{"disks", "<script>", "İ ǅ", "\xff\xfea\x00"} {
		f.Add(seed)
	}
	h := sample()
	f.Fuzz(func(t *testing.T, query string) {
		if body := get(t, h, searchFor(query)).Body.String(); !utf8.ValidString(body) || strings.Contains(body, "<script") {
			t.Errorf("got %q, want UTF-8 without scripts", body)
		}
	})
}
