package guess

import (
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/base/vocabulary"
	"github.com/pleiad/pleiad/internal/input"
)

// atom is a word of a command line, or a part of one such as describe-db-instances.
type atom struct {
	text string
	// word is the index of the whole word.
	word             int
	starts, isPlural bool
}

func atomsOf(words []string) (atoms []atom) {
	for i, word := range words {
		parts := vocabulary.Words(word)
		if len(parts) == 0 || strings.ContainsAny(word, "=/.:@ ") { // no command has these
			parts = []string{"\x00"}
		}
		for j, text := range parts {
			isPlural := j == len(parts)-1 && !strings.HasSuffix(strings.ToLower(word), text)
			atoms = append(atoms, atom{text, i, j == 0, isPlural})
		}
	}
	return atoms
}

// reading is one way to divide the words into a candidate's terms and its arguments.
type reading struct {
	// said has a bit for each term.
	said      uint
	arguments []string
	// clusterType is the type that a word has named, as in "postgres create".
	clusterType string
	cost        int
	// reworded is set if a term was not said in Pleiad's own word.
	reworded                        bool
	misspelled, plural, skippedVerb bool
}

func (r reading) has(term int) bool { return r.said&(1<<term) != 0 }

// matcher tries all readings of a command line for one candidate.
type matcher struct {
	*candidate
	typed
	known lexicon
	atoms []atom
	best  *Guess
}

func (c *candidate) match(known lexicon, t typed) (_ Guess, fits bool) {
	if len(t.words) > maxWords {
		return Guess{}, false
	}

	m := &matcher{candidate: c, typed: t, known: known, atoms: atomsOf(t.words)}
	start := reading{cost: t.cost, misspelled: t.misspelled}
	if c.isIdiom {
		start.cost += costIdiom
	}

	m.read(0, start)
	if m.best == nil {
		return Guess{}, false
	}
	return *m.best, true
}

// read continues a reading at an atom.
func (m *matcher) read(at int, r reading) {
	if r.cost > maxCost {
		return
	}
	if at == len(m.atoms) {
		m.finish(r)
		return
	}

	for i := range m.terms {
		m.readTerm(at, r, i)
	}
	m.readFiller(at, r)
	if m.atoms[at].starts && r.said != 0 {
		m.readArgument(at, r)
	}
}

func (m *matcher) readTerm(at int, r reading, i int) {
	t := m.terms[i]
	if t.isVerb && r.has(i) {
		return
	}

	for _, p := range t.phrases {
		misspelled := false
		if !m.says(at, p) {
			if misspelled = m.misspells(at, p); !misspelled {
				continue
			}
		}

		next, end := r, at+len(p.words)
		next.said |= 1 << i
		next.cost += m.phraseCost(at, r, i, p)
		next.reworded = r.reworded || p.cost > 0
		next.plural = r.plural || m.atoms[end-1].isPlural
		if misspelled {
			next.cost, next.misspelled = next.cost+costMisspelled, true
		}
		if p.isType {
			next.clusterType = strings.Join(p.words, "-")
		}
		m.read(end, next)
	}
}

// phraseCost is the cost of saying a term in a phrase at this place.
func (m *matcher) phraseCost(at int, r reading, i int, p phrase) int {
	cost := p.cost
	if r.has(i) {
		cost = costRepeated
	}
	if len(r.arguments) > 0 && !m.terms[i].isVerb {
		cost += costLate
	}

	// A synonym that stands alone is rather a name if it comes too late for its term.
	if p.cost == 0 || p.isType || !m.atoms[at].starts {
		return cost
	}
	if r.has(i) && (r.said != 1<<i || len(r.arguments) > 0 || r.skippedVerb) {
		return cost + costOutOfOrder
	}
	for later := i + 1; later < len(m.terms); later++ {
		if r.has(later) && !m.terms[later].isVerb {
			return cost + costOutOfOrder
		}
	}
	return cost
}

func (m *matcher) says(at int, p phrase) bool {
	end := at + len(p.words)
	if end > len(m.atoms) || p.number != anyNumber && m.atoms[end-1].isPlural != (p.number == plural) {
		return false
	}
	return slices.EqualFunc(m.atoms[at:end], p.words, func(a atom, word string) bool { return a.text == word })
}

// misspells reports whether an atom is no known word, but resembles a phrase or begins it.
func (m *matcher) misspells(at int, p phrase) bool {
	const shortest = 3
	text := m.atoms[at].text
	if len(p.words) > 1 || len(text) < shortest || m.known[text] > 0 {
		return false
	}

	_, resembles := input.Closest(text, p.words)
	if p.cost > 0 {
		return resembles && len(text) > 2*shortest-1
	}
	if _, reverse := input.Closest(p.words[0], []string{text}); reverse {
		return true
	}
	return resembles || strings.HasPrefix(p.words[0], text)
}

func (m *matcher) readFiller(at int, r reading) {
	text := m.atoms[at].text
	if len(vocabulary.Meanings(vocabulary.Fillers, text)) == 0 {
		return
	}

	standsAlone := m.atoms[at].starts && (at+1 == len(m.atoms) || m.atoms[at+1].starts)
	meansCluster := slices.ContainsFunc(termOf(usualNoun).phrases, func(p phrase) bool { return slices.Equal(p.words, []string{text}) })
	switch {
	case meansCluster:
		r.cost += costIgnored
	case m.known[text] == costOwnWord && text != "config" && standsAlone:
		r.cost, r.skippedVerb = r.cost+costNeedlessVerb, true
	default:
		r.cost += costFiller
	}

	r.reworded = true
	m.read(at+1, r)
}

func (m *matcher) readArgument(at int, r reading) {
	word := m.atoms[at].word
	r.arguments = append(slices.Clip(r.arguments), m.words[word])
	r.cost += m.known.costOf(m.words[word])

	for at < len(m.atoms) && m.atoms[at].word == word {
		at++
	}
	m.read(at, r)
}

// finish turns a reading into a guess, and keeps it if it is the best so far.
func (m *matcher) finish(r reading) {
	cost, verbIsImplied, fits := m.omissions(r)
	if !fits {
		return
	}

	g, isComplete := m.fill(r)
	g.cost += r.cost + cost
	if m.best != nil && m.best.cost <= g.cost {
		return
	}

	// In "cluster frobnicate", the last word may be a verb as well as a name.
	g.isDoubtful = verbIsImplied && !r.plural && len(r.arguments) > 0
	isCertain := !r.misspelled && !g.isDoubtful
	isPlainCreation := m.command.Name() == "create" && !m.isIdiom && !r.reworded && cost == 0
	isValid := isComplete && m.command.ValidateArgs(r.arguments) == nil
	g.Safe = isCertain && !slices.Contains(g.Args, "--") && (isComplete && isHarmless(m.command) || isValid && isPlainCreation)
	m.best = &g
}

// omissions returns the cost of the terms that a reading leaves out.
func (m *matcher) omissions(r reading) (cost int, verbIsImplied, fits bool) {
	for i, t := range m.terms {
		switch {
		case r.has(i) && r.plural && (t.word == "show" || t.word == "get") && len(r.arguments)+len(m.slots) == 0:
			cost += costPlural
		case r.has(i):
		case t.omitted == 0:
			return 0, false, false
		case t.word == "list" && r.plural:
			cost, verbIsImplied = cost+1, true
		case isImplied(t.word):
			cost, verbIsImplied = cost+t.omitted+costImpliedVerb*len(r.arguments), true
		default:
			cost += t.omitted
		}
	}
	return cost, verbIsImplied, m.isNamedBy(r)
}

// isNamedBy reports whether a reading says enough: the last term, or else the noun before a verb that goes without saying.
// Of a name such as attach-disk, one half will do after the noun.
func (m *matcher) isNamedBy(r reading) bool {
	last := len(m.terms) - 1
	switch isSplit := !m.isIdiom && last > 0 && m.terms[last-1].isOwn; {
	case isSplit:
		return r.has(last) && r.has(last-1) || last > 1 && r.has(last-2) && (r.has(last) || r.has(last-1))
	case isImplied(m.terms[last].word) && last > 0:
		return r.has(last) || r.has(last-1)
	}
	return r.has(last)
}

// fill puts the arguments and the flags into the candidate's line.
func (m *matcher) fill(r reading) (g Guess, isComplete bool) {
	g = Guess{command: m.command, Summary: m.command.Short, dropsFlags: len(m.unknown) > 0}
	slots, remark, rest := m.placeArguments(r.arguments)
	g.cost += costMissing * max(len(m.arguments)-len(r.arguments)-len(m.slots), 0)
	rest, isComplete = g.addLine(m.candidate, slots, rest)

	flags := slices.Clone(m.flags)
	has := func(name string) bool {
		return slices.Contains(g.Args, "--"+name) || slices.ContainsFunc(flags, func(f flagValue) bool { return f.name == name })
	}
	for _, name := range usualFlags(m.command) {
		if len(rest) > 0 && !has(name) && suits(lookUp(m.command, name), rest[0]) {
			flags, rest = slices.Insert(flags, 0, flagValue{name, rest[0], true}), rest[1:]
			g.cost += costMoved
		}
	}
	if m.command.Name() == "create" && lookUp(m.command, "type") != nil && r.clusterType != "" && !has("type") {
		flags = append(flags, flagValue{"type", r.clusterType, true})
	}

	g.addFlags(flags)
	g.add(m.tail...)
	g.cost += costSurplus * len(rest)

	if remark != "" {
		g.Remarks = append(g.Remarks, remark)
	}
	if len(rest) > 0 {
		g.Remarks = append(g.Remarks, "it takes no further arguments")
	}
	if len(m.unknown) > 0 {
		g.Remarks = append(g.Remarks, "it has no "+strings.Join(m.unknown, " or "))
	}
	return g, isComplete && len(rest)+len(m.unknown) == 0
}

// placeArguments gives the arguments that an idiom names to the slots of those names, and to its remark.
func (m *matcher) placeArguments(arguments []string) (slots map[int]string, remark string, rest []string) {
	slots, remark = maps.Clone(m.slots), m.remark
	for _, name := range m.arguments {
		i := slices.IndexFunc(m.line, func(p part) bool { return p.isSlot && p.text == name })
		if _, isTaken := slots[i]; isTaken || len(arguments) == 0 || i >= 0 && !m.line[i].suits(arguments[0]) {
			continue
		}

		slots[i], remark = arguments[0], strings.ReplaceAll(remark, name, arguments[0])
		arguments = arguments[1:]
	}
	return slots, remark, arguments
}

// addLine fills the free slots of a line in order, and returns the arguments that are left.
func (g *Guess) addLine(c *candidate, slots map[int]string, arguments []string) (rest []string, isComplete bool) {
	isComplete = true
	for i, p := range c.line {
		value, isFilled := slots[i]
		if p.isSlot && !isFilled && len(arguments) > 0 && p.suits(arguments[0]) {
			value, isFilled, arguments = arguments[0], true, arguments[1:]
		}

		switch {
		case !p.isSlot:
			g.add(p.text)
		case isFilled:
			g.addValue(p.text, value)
		case p.isOptional:
		case p.flag != "", len(c.arguments) > 0: // nobody could have known of it
			g.add(p.text)
			isComplete = false
		default:
			g.add(p.text)
			g.cost, isComplete = g.cost+costMissing, false
		}

		for ; p.repeats && len(arguments) > 0; arguments = arguments[1:] {
			g.addValue(p.text, arguments[0])
			g.cost++
		}
	}
	return arguments, isComplete
}

func (g *Guess) addFlags(flags []flagValue) {
	for _, f := range flags {
		switch {
		case !f.hasValue:
			g.add("--" + f.name)
		case takesValue(lookUp(g.command, f.name)):
			g.add("--" + f.name)
			g.addValue(f.name, f.value)
		default:
			g.add("--" + f.name + "=" + f.value)
		}
	}
}

func (g *Guess) add(words ...string) {
	g.Args, g.shown = append(g.Args, words...), append(g.shown, words...)
}

// addValue adds the value of a flag or a placeholder.
func (g *Guess) addValue(name, value string) {
	shown := value
	if secretName.MatchString(name) || hasPassword.MatchString(value) {
		shown = strings.ToUpper(name)
	}
	g.Args, g.shown = append(g.Args, value), append(g.shown, shown)
}
