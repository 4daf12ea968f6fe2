package manual

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/base/vocabulary"
)

// fillers are the words of a question that say nothing about its topic.
var fillers = strings.Fields("a an and are can do does for how i in is it me my of on the to what when where which why with")

// words is a text as the stems of its words, with a space before and after each.
type words string

func wordsOf(text string) words {
	var stems strings.Builder
	for _, word := range vocabulary.Words(text) {
		stems.WriteString(" " + stem(word) + " ")
	}
	return words(stems.String())
}

// stem removes a common English ending, so that "upgrading" also finds "upgrade".
func stem(word string) string {
	const shortest = 3
	for _, ending := range []string{"ing", "ion", "ed", "e", "y"} {
		if rest, ok := strings.CutSuffix(word, ending); ok && len(rest) >= shortest {
			return rest
		}
	}
	return word
}

func (w words) length() float64 { return float64(strings.Count(string(w), " ") / 2) }

// count returns how often a phrase occurs. A long one also finds the words that start with it: "install" finds
// "installation", but "WAL" does not find "wall".
func (w words) count(phrase words) float64 {
	const long = len(" instal ")

	sought := string(phrase)
	if len(sought) >= long {
		sought = strings.TrimSuffix(sought, " ")
	}
	return float64(strings.Count(string(w), sought))
}

func (w words) has(phrase words) bool { return w.count(phrase) > 0 }

// term is a word of a search. The parts of a name such as --data-dir stay one term.
type term struct {
	typed words
	// synonyms are Pleiad's words for it, or for a phrase of the search that includes it.
	synonyms []words
}

func (w words) hasTerm(t term) bool { return w.has(t.typed) || slices.ContainsFunc(t.synonyms, w.has) }

// isPartOf reports whether one word of a text is the term, or a word of one of its synonyms.
func (w words) isPartOf(t term) bool {
	isTopic := w != "" && !slices.Contains(fillers, strings.TrimSpace(string(w)))
	inSynonym := func(synonym words) bool { return strings.Contains(string(synonym), string(w)) }
	return w.hasTerm(t) || isTopic && slices.ContainsFunc(t.synonyms, inSynonym)
}

// termsOf returns what to look for, in the order of the search.
func termsOf(query string) (terms []term) {
	fields := strings.Fields(query)
	for i, field := range fields {
		typed := wordsOf(field)
		isRepeated := slices.ContainsFunc(terms, func(t term) bool { return t.typed == typed })
		if typed != "" && !isRepeated && !slices.Contains(fillers, strings.ToLower(strings.Trim(field, ",.?!"))) {
			terms = append(terms, term{typed, synonymsAt(fields, i)})
		}
	}
	return terms
}

// synonymsAt returns Pleiad's words for all phrases that include the field at a place.
func synonymsAt(fields []string, place int) (synonyms []words) {
	const longestPhrase = 4

	for first := max(0, place-longestPhrase+1); first <= place; first++ {
		for last := place; last < min(len(fields), first+longestPhrase); last++ {
			phrase := strings.Join(fields[first:last+1], " ")
			for _, class := range []vocabulary.Class{vocabulary.Topics, vocabulary.Types} {
				for _, word := range vocabulary.Meanings(class, phrase) {
					synonyms = append(synonyms, wordsOf(word))
				}
			}
		}
	}
	return synonyms
}
