package guess

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/base/vocabulary"
)

// usualNoun is what people mean if they name no noun.
const usualNoun = "cluster"

// candidate is a command or an idiom.
type candidate struct {
	command *cobra.Command
	// terms are what a user says to mean it.
	terms []term
	// line is the command line to fill in.
	line []part
	// arguments are the placeholders that take an idiom's arguments, if those are not its slots in their order.
	arguments []string
	remark    string
	isIdiom   bool
}

// term is one thing that a user says, in any of several phrases.
type term struct {
	word    string
	phrases []phrase
	// omitted is the cost of leaving the term out, or 0 if it is needed.
	omitted int
	isVerb  bool
	// isOwn is set for the terms in the command's own name, as opposed to those of its parents.
	isOwn bool
}

type phrase struct {
	words []string
	cost  int
	// number is set if only the singular or only the plural will do.
	number number
	// isType is set for the name of a type of cluster.
	isType bool
}

type number int

const (
	anyNumber number = iota
	singular
	plural
)

func numberOf(word string) number {
	if words := vocabulary.Words(word); strings.HasSuffix(strings.ToLower(word), words[len(words)-1]) {
		return singular
	}
	return plural
}

// part is a word of a command line, or a slot for an argument.
type part struct {
	text                        string
	isSlot, isOptional, repeats bool
	// meaning is the noun that a slot takes, and flag the flag whose value it is, if any.
	meaning, flag string
}

// candidates returns the idioms, and the visible commands below root.
func candidates(root *cobra.Command) []*candidate {
	var all []*candidate

	var add func(parent *cobra.Command)
	add = func(parent *cobra.Command) {
		for _, c := range parent.Commands() {
			if !c.IsAvailableCommand() {
				continue
			}
			if !c.HasSubCommands() || c.Example != "" {
				all = append(all, candidateOf(c))
			}
			add(c)
		}
	}
	add(root)
	all = append(all, idioms(root)...)

	// Of two guesses that cost the same, the one with fewer words wins.
	slices.SortStableFunc(all, func(a, b *candidate) int { return len(a.terms) - len(b.terms) })
	return all
}

func candidateOf(command *cobra.Command) *candidate {
	c := &candidate{command: command}
	for at := command; at.HasParent(); at = at.Parent() {
		c.terms = append(termsOf(at, at == command), c.terms...)
		c.line = slices.Insert(c.line, 0, part{text: at.Name()})
	}

	for _, placeholder := range placeholders(command.Use) {
		c.line = append(c.line, slotOf(placeholder, command.Parent().Name()))
	}
	return c
}

// termsOf returns the terms in the name of a command. One such as attach-disk has two.
func termsOf(command *cobra.Command, isOwn bool) (terms []term) {
	names := []string{command.Name()}
	if verb, object, found := strings.Cut(command.Name(), "-"); found && !isHeadword(command.Name()) && isOwn {
		names = []string{verb, object}
	}

	for _, name := range names {
		t := termOf(name)
		t.isOwn = isOwn
		switch isTop := !command.Parent().HasParent(); {
		case isOwn && isImplied(name):
			t.omitted = costImpliedVerb
		case isOwn && len(names) == 1:
		case isTop:
			t.omitted = cmp.Or(omissionCosts[name], costOmitted)
		default:
			t.omitted = costOmittedBelow
		}
		terms = append(terms, t)
	}

	if len(names) == 1 {
		for _, alias := range command.Aliases {
			terms[0].phrases = append(terms[0].phrases, phrase{words: vocabulary.Words(alias)})
		}
	}
	return terms
}

// isImplied reports whether a verb goes without saying, as in "pleiad clusters".
func isImplied(verb string) bool { return verb == "list" || verb == "show" }

func isHeadword(word string) bool {
	isIt := func(e vocabulary.Entry) bool { return e.Word == word }
	return slices.ContainsFunc(slices.Concat(vocabulary.Entries(vocabulary.Nouns), vocabulary.Entries(vocabulary.Verbs)), isIt)
}

// termOf returns a word with its synonyms.
func termOf(word string) term {
	t := term{word: word, phrases: []phrase{{words: vocabulary.Words(word)}}}
	for _, class := range []vocabulary.Class{vocabulary.Nouns, vocabulary.Verbs} {
		for _, e := range vocabulary.Entries(class) {
			if e.Word != word && e.Word != vocabulary.Singular(word) {
				continue
			}

			t.isVerb = class == vocabulary.Verbs
			for _, other := range e.Others {
				rank := slices.Index(vocabulary.Meanings(class, other), e.Word)
				t.phrases = append(t.phrases, phrase{words: strings.Fields(other), cost: costSynonym + rank})
			}
		}
	}

	if word == usualNoun {
		for _, name := range typeNames() {
			t.phrases = append(t.phrases, phrase{words: strings.Fields(name), cost: costSynonym, isType: true})
		}
	}
	return t
}

func typeNames() (names []string) {
	for _, e := range vocabulary.Entries(vocabulary.Types) {
		names = append(append(names, vocabulary.Normalize(e.Word)), e.Others...)
	}
	return names
}

var usageSpaces = strings.NewReplacer(" | ", "|", " ...", "...")

// placeholders returns those in a command's usage, up to the first flag.
func placeholders(use string) []string {
	use, _, _ = strings.Cut(use, " [--")
	use, _, _ = strings.Cut(use, " | --")
	return strings.Fields(usageSpaces.Replace(use))[1:]
}

// slotOf returns the slot of a placeholder. One for an id or a name takes the command's noun.
func slotOf(placeholder, noun string) part {
	text := strings.NewReplacer("[", "", "]", "", "...", "").Replace(placeholder)
	p := part{text: text, isSlot: true, meaning: strings.ToLower(text)}
	p.isOptional, p.repeats = strings.HasPrefix(placeholder, "["), strings.Contains(placeholder, "...")

	switch text {
	case "ID|NAME":
		p.text, p.meaning = "NAME", noun
	case "ID", "NAME":
		p.meaning = noun
	}
	return p
}

// harmlessNames are those of the commands that only read, wherever they are.
var harmlessNames = strings.Fields(`alerts ca can-i check connect env get history info kubeconfig list list-clusters list-hosts
	list-nodes list-vms logs monitor networks query schema show status tasks times usage version whoami`)

// harmlessPaths only change the user's own context.
var harmlessPaths = []string{"project set", "target login", "target logout", "tenant set"}

func isHarmless(c *cobra.Command) bool {
	return slices.Contains(harmlessNames, c.Name()) || slices.Contains(harmlessPaths, c.Parent().Name()+" "+c.Name())
}

// lexicon has what it costs to take a word for an argument.
type lexicon map[string]int

func newLexicon(all []*candidate) lexicon {
	words := lexicon{}
	for _, c := range all {
		for _, t := range c.terms {
			for _, p := range t.phrases {
				cost := costKnownWord
				if t.isVerb || p.cost == 0 && !c.isIdiom {
					cost = costOwnWord
				}

				text := strings.Join(p.words, " ")
				words[text] = max(words[text], cost)
			}
		}
	}
	return words
}

// costOf also knows that a word such as describe-db-instances is hardly a name.
func (l lexicon) costOf(argument string) int {
	if parts := vocabulary.Words(argument); len(parts) > 1 && l[parts[0]] == costOwnWord && l[parts[1]] > 0 {
		return costOwnWord
	}
	return l[vocabulary.Normalize(argument)]
}
