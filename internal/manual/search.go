package manual

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

const (
	maxResults = 30
	// excerptWords is the length of an excerpt, and leadWords of them come before its first match.
	excerptWords, leadWords = 36, 8
	// typicalWords is the length of a usual section. A match in a longer one counts for less.
	typicalWords = 150
)

// fillers are the words of a question that say nothing about its topic.
var fillers = strings.Fields("a an and are can do does for how i in is it my of on the to what when where why with")

// index has an entry for each section. The manual is small enough to read all of them for each search.
type index []entry

type entry struct {
	section
	page                         string
	inPageTitle, inTitle, inText words
}

type result struct {
	link
	Page    string
	Excerpt []fragment
}

type fragment struct {
	Text    string
	Matches bool
}

// words is a text in lower case without punctuation, with a space before each word. So a
// search for " disk" finds "Disks" and "--data-disk", but not "ramdisk".
type words string

func wordsOf(text string) words {
	separates := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	return words(" " + strings.Join(strings.FieldsFunc(strings.ToLower(text), separates), " "))
}

func (w words) count(term words) float64 { return float64(strings.Count(string(w), string(term))) }

func (w words) has(term words) bool { return strings.Contains(string(w), string(term)) }

// termsOf returns what to look for. The parts of a name such as --data-dir stay one term.
func termsOf(query string) (terms []words) {
	for field := range strings.FieldsSeq(query) {
		term := strings.TrimSpace(string(wordsOf(field)))
		if term != "" && !slices.Contains(fillers, term) {
			terms = append(terms, words(" "+stem(term)))
		}
	}
	slices.Sort(terms)
	return slices.Compact(terms)
}

// stem removes a common English ending, so that "upgrading" also finds "upgrade".
func stem(word string) string {
	const shortest = 4
	for _, ending := range []string{"ing", "ies", "ed", "es", "e", "s"} {
		if rest, ok := strings.CutSuffix(word, ending); ok && len(rest) >= shortest {
			return rest
		}
	}
	return word
}

func (x *index) add(d document) {
	for _, s := range d.Sections {
		*x = append(*x, entry{s, d.Title, wordsOf(d.Title), wordsOf(s.Title), wordsOf(s.text)})
	}
}

// findings are the sections that have the most terms of a search. A pasted error message has
// names that no section has, so terms can be missing.
type findings struct {
	best         []result
	total        int
	missingTerms int
}

type match struct {
	entry
	terms []words
	score float64
}

func (x index) search(terms []words) findings {
	var matches []match
	most := 1
	for _, e := range x {
		switch m := e.match(terms); {
		case len(m.terms) > most:
			matches, most = []match{m}, len(m.terms)
		case len(m.terms) == most:
			matches = append(matches, m)
		}
	}
	slices.SortFunc(matches, func(a, b match) int {
		return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(a.Address, b.Address))
	})
	found := findings{total: len(matches), missingTerms: len(terms) - most}
	for _, m := range matches[:min(len(matches), maxResults)] {
		found.best = append(found.best, result{m.link, m.page, excerpt(m.text, m.terms)})
	}
	return found
}

// match scores a section. A term adds up to 1 for the text, and 1 for each title that has it.
func (e entry) match(terms []words) match {
	m := match{entry: e}
	length := max(1, e.inText.count(" ")/typicalWords)
	for _, term := range terms {
		n := e.inText.count(term)
		if score := n/(n+length) + min(1, e.inTitle.count(term)) + min(1, e.inPageTitle.count(term)); score > 0 {
			m.terms, m.score = append(m.terms, term), m.score+score
		}
	}
	return m
}

// excerpt returns the first passage of a text that has as many of the terms as possible.
func excerpt(text string, terms []words) (fragments []fragment) {
	fields := strings.Fields(text)
	matches := func(field string) bool { return slices.ContainsFunc(terms, wordsOf(field).has) }
	passage := func(start int) []string { return fields[start:min(len(fields), start+excerptWords)] }
	best, fewestMissing := 0, len(terms)
	for i := 0; i < len(fields) && fewestMissing > 0; i++ {
		if !matches(fields[i]) {
			continue
		}
		start := max(0, i-leadWords)
		missing := slices.DeleteFunc(slices.Clone(terms), wordsOf(strings.Join(passage(start), " ")).has)
		if len(missing) < fewestMissing {
			best, fewestMissing = start, len(missing)
		}
	}
	if best > 0 {
		fragments = append(fragments, fragment{Text: "…"})
	}
	for _, field := range passage(best) {
		fragments = append(fragments, fragment{field, matches(field)})
	}
	if best+excerptWords < len(fields) {
		fragments = append(fragments, fragment{Text: "…"})
	}
	return fragments
}
