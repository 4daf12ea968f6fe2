//go:build linux

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/base/vocabulary"
	"github.com/pleiad/pleiad/internal/cli"
)

// typeIn runs a command line on a machine that knows no server.
func typeIn(t *testing.T, line string) (stderr string, code int) {
	config := filepath.Join(t.TempDir(), "config.json")
	var out, errs strings.Builder
	env := cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs, Getenv: func(name string) string {
		return map[string]string{"PLEIAD_CONFIG": config}[name]
	}}

	code = cli.Run(t.Context(), env, strings.Fields(line), commands()...)
	return errs.String(), code
}

func linesOf(t *testing.T, file string) (lines []string) {
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(content)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines
}

var (
	ranInstead   = regexp.MustCompile(`^Note: running "pleiad ([^"]+)"`)
	firstOffered = regexp.MustCompile(`Next: did you mean (?:"|one of these\?\n  )pleiad ([^"\n]+)`)
)

func TestGuessesLeadToTheRightCommand(t *testing.T) {
	for _, line := range linesOf(t, "testdata/guesses.txt") {
		typed, _, _ := strings.Cut(strings.Replace(line, " -> ", " => ", 1), " => ")
		stderr, code := typeIn(t, typed)

		got := typed + " gets no answer"
		if found := ranInstead.FindStringSubmatch(stderr); found != nil {
			got = typed + " => " + found[1]
		} else if found := firstOffered.FindStringSubmatch(stderr); found != nil && code != cli.ExitOK {
			got = typed + " -> " + found[1]
		}
		if got != line {
			t.Errorf("got  %s\nwant %s", got, line)
		}
	}
}

func TestSomeGuessesNeverRun(t *testing.T) {
	for line, want := range map[string]int{
		"-n clusters":                    cli.ExitUnknownCommand, // a script
		"cluster ls --non-interactive":   cli.ExitUnknownCommand,
		"clsuter list":                   cli.ExitUnknownCommand, // a resemblance
		"cluster frobnicate":             cli.ExitUnknownCommand,
		"cluster show":                   cli.ExitUsage, // a variable may have been empty
		"tenant show a b":                cli.ExitUsage,
		"db create shop":                 cli.ExitUnknownCommand, // it could become a Kubernetes cluster
		"cluster create x --region west": cli.ExitUsage,
		"cluster create --converged no":  cli.ExitUsage,
		"psql db -- -c DROP":             cli.ExitUnknownCommand,
		"start server":                   cli.ExitUnknownCommand,
	} {
		if stderr, code := typeIn(t, line); code != want || ranInstead.MatchString(stderr) {
			t.Errorf("%s: got exit code %d and %q, want %d and nothing run", line, code, stderr, want)
		}
	}
}

func TestGuessesRepeatNoSecret(t *testing.T) {
	for _, line := range []string{
		"login -u ada --password hunter2", "auth login pleiad_hunter2", "login pleiad_hunter2", "host add --password=hunter2",
		"import db postgresql://ada:hunter2@old/app", "create cluster x --set store.password=hunter2", "clusters --api-key hunter2",
	} {
		if stderr, _ := typeIn(t, line); strings.Contains(stderr, "hunter2") || !strings.Contains(stderr, `"pleiad `) {
			t.Errorf("%s: got %q, want a guess without the secret", line, stderr)
		}
	}
}

func TestIdiomsNameWholeCommands(t *testing.T) {
	for _, line := range linesOf(t, "../../internal/cli/guess/idioms.txt") {
		_, meant, _ := strings.Cut(line, " = ")
		meant, _, _ = strings.Cut(meant, "#")
		if err := checkCommand(strings.Fields(strings.Replace(meant, "LABEL", "a=b", 1))); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestVocabularyHasOnlyWordsOfCommands(t *testing.T) {
	words, flags := []string{}, []string{"default"}
	var collect func(*cobra.Command)
	collect = func(c *cobra.Command) {
		_, object, _ := strings.Cut(c.Name(), "-")
		words = append(append(words, c.Name(), object), strings.Split(c.Name(), "-")...)
		flags = append(flags, strings.Fields(strings.ToLower(strings.NewReplacer("[", "", "]", "").Replace(c.Use)))...)
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { flags = append(flags, f.Name) })
		for _, child := range c.Commands() {
			collect(child)
		}
	}
	collect(cli.New(cli.Env{Version: "test"}, commands()...))

	for class, known := range map[vocabulary.Class][]string{vocabulary.Nouns: words, vocabulary.Verbs: words, vocabulary.Flags: flags} {
		for _, e := range vocabulary.Entries(class) {
			if word, _, _ := strings.Cut(e.Word, "="); !slices.Contains(known, word) {
				t.Errorf("the %s have %q, but no command has it", class, word)
			}
		}
	}
}
