// Package programs watches the programs on a node: how often each has been restarted, whether it keeps
// crashing, and what it said last. That a process exists proves nothing, because systemd or the kubelet
// starts a new one after each crash.
//
// A program keeps crashing from its third short run in a row, until a run lasts twice as long as those.
//
// The package is pure.
package programs

import (
	_ "embed"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

//go:embed watch.sh
var watchScript string

// wordsLimit is the maximum length of a program's last words, in bytes.
const wordsLimit = 300

// Program is a program that a node needs.
type Program struct {
	// Name is that of a systemd service without its suffix, or of a static pod.
	Name string
	// Logs is the pattern of a static pod's log files, and empty for a service.
	Logs string
	// KeepsData is set if damage to the cluster's data can make it crash.
	KeepsData bool
}

// Crash is a program that keeps crashing.
type Crash struct {
	Program
	LastWords string
}

// On describes the crash on a node.
func (c *Crash) On(node string) string { return c.Name + " keeps crashing on " + node + c.quote() }

func (c *Crash) String() string { return c.Name + " keeps crashing" + c.quote() }

func (c *Crash) quote() string { return strings.TrimSuffix(": "+c.LastWords, ": ") }

// Watch extends an observation that all nodes have, because a plan has room for only a few.
func Watch(o plan.Observation, needed []Program) plan.Observation {
	var pods []string
	for _, p := range needed {
		if p.Logs != "" {
			pods = append(pods, "'"+p.Name+"="+p.Logs+"'")
		}
	}

	script := `"$@" || exit` + "\nset -- " + strings.Join(pods, " ") + "\n" + watchProgram
	o.Argv = slices.Concat([]string{"sh", "-c", script, "sh"}, o.Argv)
	return o
}

// watchProgram has no comments and no indentation, which would be stored in every plan.
var watchProgram = regexp.MustCompile(`(?m)^\s*(#.*\n\s*)*`).ReplaceAllString(watchScript, "")

// Restarts reads the output of an observation that Watch has extended.
func Restarts(output string) (all []model.ProgramRestarts) {
	for line := range strings.Lines(output) {
		rest, isRestart := strings.CutPrefix(line, plan.RestartPrefix)
		fields := strings.SplitN(rest, " ", 4)
		if !isRestart || len(fields) < 4 {
			continue
		}

		if count, err := strconv.Atoi(fields[1]); err == nil {
			all = append(all, model.ProgramRestarts{
				Name: model.Clip(fields[0]), Restarts: count, Crashing: fields[2] == "crashing", LastWords: tidy(fields[3]),
			})
		}
	}
	return all
}

// FirstCrash returns the first of the needed programs that keeps crashing, or nil.
func FirstCrash(needed []Program, restarts []model.ProgramRestarts) *Crash {
	for _, p := range needed {
		if i := slices.IndexFunc(restarts, func(r model.ProgramRestarts) bool { return r.Name == p.Name && r.Crashing }); i >= 0 {
			return &Crash{p, restarts[i].LastWords}
		}
	}
	return nil
}

// noise matches the parts of a log line that differ with each crash, or help no reader: times, klog's header, and stack traces in JSON.
var noise = regexp.MustCompile(`^[IWEF]\d{4} [\d:.]+ +\d+ \S+\] |^\W?\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,]+(Z|[+-][\d:]+| UTC)?\W? ?(\[\d+\] )?|` +
	`"(ts|caller)":"[^"]*",|time="[^"]*" |,"stacktrace":.*|[[:cntrl:]]`)

func tidy(line string) string {
	return model.ClipBytes(strings.TrimSpace(noise.ReplaceAllString(line, "")), wordsLimit)
}
