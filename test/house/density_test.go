package house

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

const (
	maxWidth = 140
	// widthBaseline is v0.6.0. Its lines may stay as wide as they are, also in another place.
	widthBaseline = "05a1d57"
)

// wideLines returns the numbers of the lines that are too wide. A tab has four columns, and the text of
// a string none, because a message is easier to find in one piece.
func wideLines(s source, exempt map[string]bool) []int {
	code := slices.Clone(s.text)
	for n := range ast.Preorder(s.File) {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			start := s.positions.Position(literal.Pos()).Offset
			for i := start; i < start+len(literal.Value); i++ {
				if code[i] != '\n' {
					code[i] = 0
				}
			}
		}
	}

	written := strings.Split(string(s.text), "\n")
	columns := strings.NewReplacer("\x00", "", "\t", "    ")

	var wide []int
	for i, line := range strings.Split(string(code), "\n") {
		if utf8.RuneCountInString(columns.Replace(line)) > maxWidth && !exempt[withoutAlignment(written[i])] {
			wide = append(wide, i+1)
		}
	}

	return wide
}

func withoutAlignment(line string) string { return strings.Join(strings.Fields(line), " ") }

func TestNewLinesAreNarrow(t *testing.T) {
	released := map[string]bool{}
	for line := range strings.Lines(output(t, root(t), "git", "grep", "-h", "-E", ".{80}", widthBaseline, "--", "*.go")) {
		released[withoutAlignment(line)] = true
	}

	for _, s := range sources(t) {
		for _, line := range wideLines(s, released) {
			t.Errorf("%s:%d is wider than %d columns without its strings: give a part of it a name or a line", s.name, line, maxWidth)
		}
	}
}

func TestWideLines(t *testing.T) {
	long := strings.Repeat("x", maxWidth)
	text := fmt.Sprintf("package p\nvar a = %q\nvar %[1]s int\n// %[1]s\nvar b = `\n%[1]s%[1]s`\nvar  old%[1]s  int\n", long)

	got := wideLines(parse(t, "p.go", []byte(text)), map[string]bool{"var old" + long + " int": true})
	if want := []int{3, 4}; !slices.Equal(got, want) {
		t.Errorf("got the wide lines %v, want %v", got, want)
	}
}

var (
	// refusingCall and writingCall go by the names that this project gives to such functions.
	refusingCall = regexp.MustCompile(`(^|\.)([cC]heck|[vV]alidate|[rR]eserve|[cC]laim|Take|[iI]nherit)\w*$`)
	writingCall  = regexp.MustCompile(`(^|\.)(Put|Delete|Store|Dedicate|[rR]eserve\w*)$`)
)

// stepsAfterChecks finds the writes that run even if a check in the same call has refused them.
func stepsAfterChecks(s source) (found []string) {
	for n := range ast.Preorder(s.File) {
		join, ok := n.(*ast.CallExpr)
		if !ok || !slices.Contains([]string{"errors.Join", "cmp.Or"}, types.ExprString(join.Fun)) {
			continue
		}

		check := ""
		for _, argument := range join.Args {
			call, ok := argument.(*ast.CallExpr)
			if !ok {
				continue
			}

			name := types.ExprString(call.Fun)
			if check != "" && writingCall.MatchString(name) {
				found = append(found, fmt.Sprintf("%s: %s runs even if %s fails", s.positions.Position(call.Pos()), name, check))
			}
			if refusingCall.MatchString(name) {
				check = name
			}
		}
	}

	return found
}

func TestNoStepRunsAfterAFailedCheck(t *testing.T) {
	const example = `package p
		var a = errors.Join(checkName(tx), checkSize(tx))
		var b = errors.Join(store.VMs.Put(tx, v), store.Tasks.Put(tx, t))
		var c = cmp.Or(checkName(tx), store.VMs.Put(tx, v))`
	if got := stepsAfterChecks(parse(t, "p.go", []byte(example))); len(got) != 1 || !strings.HasPrefix(got[0], "p.go:4") {
		t.Errorf("got %q in the example, want its last line", got)
	}

	for _, s := range sources(t) {
		for _, finding := range stepsAfterChecks(s) {
			t.Errorf("%s: give each step its own if", finding)
		}
	}
}
