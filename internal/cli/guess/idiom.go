package guess

import (
	_ "embed"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
)

//go:embed idioms.txt
var idiomsText string

var (
	idiomWord   = regexp.MustCompile(`'[^']+'|\S+`)
	placeholder = regexp.MustCompile(`^[A-Z][A-Z.=-]*$`)
)

// idioms returns those whose command the program has.
func idioms(root *cobra.Command) (all []*candidate) {
	for line := range strings.Lines(idiomsText) {
		line, remark, _ := strings.Cut(line, "#")
		said, meant, isIdiom := strings.Cut(line, " = ")
		command, _, _ := root.Find(strings.Fields(meant))
		if !isIdiom || command == root {
			continue
		}

		c := &candidate{command: command, line: lineOf(meant, command), remark: strings.TrimSpace(remark), isIdiom: true}
		for _, word := range idiomWord.FindAllString(said, -1) {
			if placeholder.MatchString(word) {
				c.arguments = append(c.arguments, word)
			} else {
				c.terms = append(c.terms, idiomTerm(word))
			}
		}
		all = append(all, c)
	}
	return all
}

func idiomTerm(word string) term {
	t := termOf(strings.Trim(word, "'"))
	t.isOwn = word != usualNoun && !isImplied(word)

	switch {
	case word != t.word:
		t.phrases = []phrase{{words: t.phrases[0].words, number: numberOf(t.word)}}
	case word == usualNoun:
		t.omitted = costOmittedBelow
	case isImplied(word):
		t.omitted = costImpliedVerb
	}
	return t
}

func lineOf(text string, command *cobra.Command) (line []part) {
	flag := ""
	for word := range strings.FieldsSeq(text) {
		p := part{text: word}
		if placeholder.MatchString(word) {
			p = slotOf(word, command.Parent().Name())
			p.flag = flag
		}

		line, flag = append(line, p), ""
		if isFlag(word) {
			flag = strings.TrimLeft(word, "-")
		}
	}
	return line
}
