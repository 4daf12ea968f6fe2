package manual

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/input"
)

// maxQuery limits the characters of a search, and thus its cost.
const maxQuery = 200

//go:embed layout.html
var layoutSource string

// Handler answers requests for /manual and the paths below it.
type Handler struct {
	layout *template.Template
	// site renders the pages at the first request, so that it does not delay the server's start.
	site func() (*site, error)
}

// view is what the layout shows: a page, or the results of a search.
type view struct {
	document
	Address  string
	Chapters []section
	Query    string
	Notice   string
	Results  []result
}

// New returns the handler of the embedded manual. It takes its styles from the web page's files.
func New(webPage fs.FS) *Handler { return newHandler(Files, webPage) }

func newHandler(read func() (map[string][]byte, error), webPage fs.FS) *Handler {
	functions := template.FuncMap{
		"assets":  func(pattern string) ([]string, error) { return fs.Glob(webPage, "assets/"+pattern) },
		"version": func() string { return version.Number },
	}
	return &Handler{
		layout: template.Must(template.New("").Funcs(functions).Parse(layoutSource)),
		site: sync.OnceValues(func() (*site, error) {
			files, err := read()
			if err != nil {
				return nil, err
			}
			return newSite(files)
		}),
	}
}

// Serve answers a GET or HEAD request. It has sent nothing if it returns an error.
func (h *Handler) Serve(w http.ResponseWriter, r *http.Request) error {
	s, err := h.site()
	if err != nil {
		return err
	}
	if clusterType, ok := strings.CutPrefix(r.URL.Path, home+"/types/"); ok {
		http.Redirect(w, r, s.pageOfType(clusterType), http.StatusFound)
		return nil
	}
	if content, ok := s.attachments[r.URL.Path]; ok {
		// Without a file name, the type follows the content, so browsers show YAML as text.
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
		return nil
	}
	address := strings.TrimSuffix(r.URL.Path, ".md")
	if target, ok := moved[strings.TrimPrefix(address, home+"/")]; ok {
		http.Redirect(w, r, home+"/"+target, http.StatusFound)
		return nil
	}
	v, status := s.viewAt(address, r.URL.Query().Get("q"))
	v.Address, v.Chapters = address, s.chapters
	var body bytes.Buffer
	if err := h.layout.Execute(&body, v); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = body.WriteTo(w) // fails only if the reader has gone
	return nil
}

func (s *site) viewAt(address, query string) (v view, status int) {
	if d, ok := s.documents[address]; ok {
		return view{document: d}, http.StatusOK
	}
	if address == home+"/search" {
		return s.searchView(query)
	}
	v, _ = s.searchView(path.Base(address))
	v.Title, v.Notice = "Page not found", "The manual has no page at this address. Search for the topic, or choose a page from the contents."
	return v, http.StatusNotFound
}

func (s *site) searchView(typed string) (v view, status int) {
	v.Title = "Search"
	var err error
	if v.Query, err = input.Text([]byte(typed)); err != nil {
		v.Notice = "The search is not text in UTF-8. Type it into the search field."
		return v, http.StatusBadRequest
	}
	if length := utf8.RuneCountInString(v.Query); length > maxQuery {
		v.Notice = fmt.Sprintf("The search has %d characters, and the limit is %d. Keep only its most specific words.", length, maxQuery)
		return v, http.StatusBadRequest
	}
	terms := termsOf(v.Query)
	found := s.index.search(terms)
	switch v.Results = found.best; {
	case len(terms) == 0:
		v.Notice = "Type a topic, a command, a flag or an error code into the search field."
	case found.total == 0:
		v.Notice = "The manual has none of these words. Check their spelling, or try others."
	case found.missingTerms > 0:
		v.Notice = "No section has all of these words. The following ones have some of them."
	case found.total > len(found.best):
		v.Notice = fmt.Sprintf("These are the best %d of %d sections. Add a word to find fewer.", len(found.best), found.total)
	}
	return v, http.StatusOK
}
