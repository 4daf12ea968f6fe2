package manual

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

const (
	maxResults = 30
	// excerptWords is the length of an excerpt, and leadWords of them come before its first match.
	excerptWords, leadWords = 36, 8
	// typicalWords is the length of a usual section. A match in a longer one counts for less.
	typicalWords = 150
)

// A term in a section's text scores up to 1. These are the bonuses for a term in a more prominent place.
const inTitleScore, inPageTitleScore, inIntroductionScore = 1.5, 1, 0.5

// lesserPages rank below the guides, because they mention many topics but seldom answer a question. The first matching prefix wins.
var lesserPages = []struct {
	prefix string
	weight float64
}{
	{"/changelog", 0.3},
	{"/operate/upgrade-earlier", 0.4},
	{"/reference/photon", 0.4},
	{"/reference/commands-", 0.35},
	{"/reference/", 0.6},
	{"/develop/adding-a-kind", 1},
	{"/develop/", 0.5},
	{"/architecture", 0.5},
	{"/contributing", 0.5},
}

func weightOf(address string) float64 {
	for _, p := range lesserPages {
		if strings.HasPrefix(strings.ToLower(address), home+p.prefix) {
			return p.weight
		}
	}
	return 1
}

// index has an entry for each section. The manual is small enough to read all of them for each search.
type index []entry

type entry struct {
	section
	page                         string
	weight                       float64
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

func (x *index) add(d document, weight float64) {
	for _, s := range d.Sections {
		*x = append(*x, entry{s, d.Title, weight, wordsOf(d.Title), wordsOf(s.Title), wordsOf(s.text)})
	}
}

// findings are the sections that fit a search best. A pasted error message has
// names that no section has, so terms can be missing.
type findings struct {
	best         []result
	total        int
	missingTerms int
}

type match struct {
	entry
	terms []term
	score float64
}

func (x index) search(terms []term) findings {
	matches := slices.DeleteFunc(x.match(terms), func(m match) bool { return len(m.terms) == 0 })
	if len(matches) == 0 {
		return findings{missingTerms: len(terms)}
	}

	// Keep a section with fewer matching terms only if it scores well on those that it has.
	most := len(slices.MaxFunc(matches, func(a, b match) int { return cmp.Compare(len(a.terms), len(b.terms)) }).terms)
	slices.SortFunc(matches, byScore)
	enough := matches[0].score / 4
	matches = slices.DeleteFunc(matches, func(m match) bool { return len(m.terms) < most && m.score < enough })
	spreadOverPages(matches)

	found := findings{total: len(matches), missingTerms: len(terms) - most}
	for _, m := range matches[:min(len(matches), maxResults)] {
		found.best = append(found.best, result{m.link, m.page, excerpt(m.text, m.terms)})
	}
	return found
}

// match scores every section. Two terms that stand together as in the search count for more.
func (x index) match(terms []term) []match {
	const synonymWeight = 0.8

	matches := make([]match, len(x))
	for i, e := range x {
		matches[i].entry = e
	}

	for place, t := range terms {
		scores := x.scores(t.typed)
		for _, synonym := range t.synonyms {
			for i, score := range x.scores(synonym) {
				scores[i] = max(scores[i], synonymWeight*score)
			}
		}

		if place > 0 {
			for i, score := range x.scores(terms[place-1].typed + t.typed) {
				scores[i] += score
			}
		}

		for i, score := range scores {
			if score > 0 {
				matches[i].terms = append(matches[i].terms, t)
				matches[i].score += score
			}
		}
	}

	for i, m := range matches {
		matches[i].score *= m.weight * float64(len(m.terms))
	}
	return matches
}

// scores returns the score of each section for a phrase. A rare one counts for more.
func (x index) scores(phrase words) []float64 {
	scores, sections := make([]float64, len(x)), 0
	for i, e := range x {
		if scores[i] = e.score(phrase); scores[i] > 0 {
			sections++
		}
	}

	rarity := math.Log(2 + float64(len(x))/float64(1+sections))
	for i := range scores {
		scores[i] *= rarity
	}
	return scores
}

func (e entry) score(phrase words) float64 {
	n := e.inText.count(phrase)
	score := n / (n + max(1, e.inText.length()/typicalWords))
	if e.inTitle.has(phrase) {
		score += inTitleScore
	}
	if e.inPageTitle.has(phrase) {
		score += inPageTitleScore
	}
	if n > 0 && e.Level == 1 {
		score += inIntroductionScore
	}
	return score
}

func byScore(a, b match) int {
	return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(a.Address, b.Address))
}

// spreadOverPages lowers the scores of all but each page's best section, so that the top results come from different pages.
// The matches must be sorted.
func spreadOverPages(matches []match) {
	const furtherSection = 0.35

	earlier := map[string]float64{}
	for i, m := range matches {
		matches[i].score *= math.Pow(furtherSection, earlier[m.page])
		earlier[m.page]++
	}
	slices.SortFunc(matches, byScore)
}

// excerpt returns the first passage of a text that has as many of the terms as possible.
func excerpt(text string, terms []term) (fragments []fragment) {
	fields := strings.Fields(text)
	matches := func(field string) bool { return slices.ContainsFunc(terms, wordsOf(field).isPartOf) }
	passage := func(start int) []string { return fields[start:min(len(fields), start+excerptWords)] }
	best, fewestMissing := 0, len(terms)
	for i := 0; i < len(fields) && fewestMissing > 0; i++ {
		if !matches(fields[i]) {
			continue
		}
		start := max(0, i-leadWords)
		missing := slices.DeleteFunc(slices.Clone(terms), wordsOf(strings.Join(passage(start), " ")).hasTerm)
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
