// Package guess finds the commands that a user may mean by a command line that does not work as typed.
//
// It compares the line with every command and every idiom, and adds up a cost for each liberty that it must
// take: a synonym, a word that was left out, a misspelling. The words may come in any order.
package guess

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// What each liberty costs.
const (
	costIdiom        = -1
	costRepeated     = 1 // "kubernetes cluster list"
	costFiller       = 1 // "compute instances list"
	costSynonym      = 2 // plus 1 for each likelier meaning of the word
	costLate         = 2 // a noun follows an argument
	costMoved        = 2 // an argument belongs to a flag
	costImpliedVerb  = 3 // "pleiad cluster web"
	costNeedlessVerb = 3 // "get events"
	costKnownWord    = 3 // an argument could be part of a command
	costUnknownFlag  = 3
	costMissing      = 4 // an argument
	costPlural       = 4 // "get projects" asks for a list
	costMisspelled   = 5
	costOutOfOrder   = 5 // in "backups db", db is a name
	costIgnored      = 5 // a filler that could mean a cluster
	costOwnWord      = 6 // an argument is part of one of Pleiad's commands
	costSurplus      = 8 // an argument fits nowhere

	// maxCost is the most that a guess may cost, and closeCost how much more than the best one.
	maxCost, closeCost = 13, 1
)

// omissionCosts says what it costs to leave out a noun that is in the top level. People think of clusters first.
var omissionCosts = map[string]int{usualNoun: 2, "vm": 3, "disk": 3, "host": 3}

// The cost of leaving out any other noun: in the top level, and below it or in an idiom.
const costOmitted, costOmittedBelow = 4, 5

const (
	maxGuesses = 3
	maxWords   = 10
)

// Guess is a command line that the user may mean.
type Guess struct {
	// Args do not include the program's name. They have placeholders for what is missing.
	Args []string
	// Summary says what the command does.
	Summary string
	// Remarks are what else the user must know, such as a flag that the command does not have.
	Remarks []string
	// Safe is set if the line is complete, rests on no misspelling, and neither destroys nor interrupts anything.
	Safe bool

	command *cobra.Command
	// shown is Args without secrets.
	shown []string
	cost  int
	// dropsFlags is set if the command has nothing for some flags, and isDoubtful if its verb is only assumed.
	dropsFlags, isDoubtful bool
}

var plainWord = regexp.MustCompile(`^[\pL\pN_@%+=:,./-]+$`)

// String returns the command line for a shell, with placeholders instead of secrets.
func (g Guess) String() string {
	words := []string{g.command.Root().Name()}
	for _, word := range g.shown {
		if !plainWord.MatchString(word) {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// IsIn reports whether the guess is for a top-level command, or for one below it.
func (g Guess) IsIn(top *cobra.Command) bool {
	return strings.HasPrefix(g.command.CommandPath()+" ", top.CommandPath()+" ")
}

// For returns the best guesses for the arguments of the program. failed is the command that has refused them.
func For(failed *cobra.Command, args []string) []Guess {
	root := failed.Root()
	leading, args := splitLeading(root, args)
	all := candidates(root)
	words := newLexicon(all)

	var guesses []Guess
	for _, c := range all {
		if g, fits := c.match(words, parse(c, failed, args)); fits && g.cost <= maxCost {
			g.Args, g.shown = slices.Concat(leading, g.Args), slices.Concat(leading, g.shown)
			guesses = append(guesses, g)
		}
	}

	slices.SortStableFunc(guesses, func(a, b Guess) int { return cmp.Compare(a.cost, b.cost) })
	if len(guesses) > 0 && guesses[0].command == failed && guesses[0].dropsFlags {
		return nil // the error has said that
	}
	return closest(guesses)
}

// closest keeps the best of the sorted guesses, and those for other commands that are about as good.
func closest(sorted []Guess) (best []Guess) {
	for _, g := range sorted {
		if g.cost > sorted[0].cost+closeCost || len(best) == maxGuesses {
			break
		}

		isRepeated := slices.ContainsFunc(best, func(other Guess) bool { return other.command == g.command })
		if len(best) == 0 || !isRepeated && !g.isDoubtful {
			best = append(best, g)
		}
	}
	return best
}

// splitLeading separates the program's own flags at the start of a command line from the rest.
func splitLeading(root *cobra.Command, args []string) (leading, rest []string) {
	n := 0
	for n < len(args) && isFlag(args[n]) {
		name, _, hasValue := splitFlag(args[n])
		f := lookUp(root, name)
		if f == nil {
			break
		}

		n++
		if takesValue(f) && !hasValue {
			n++
		}
	}

	n = min(n, len(args))
	return args[:n], args[n:]
}
