package etcdspace

import (
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	roomy      = "quota 2147483648 0\n"
	nearlyFull = "quota 2147483648 85\n"
	full       = "quota 2147483648 100\nalarm NOSPACE\n"
)

func TestCondition(t *testing.T) {
	for output, want := range map[string]struct{ status, reason, words string }{
		roomy:                             {"True", "EnoughRoom", "less than 80% of its quota of 2 GiB"},
		roomy + "ended 5 1 it went wrong": {"True", "EnoughRoom", "2 GiB"},
		nearlyFull:                        {"False", "NearlyFull", "85% of its quota of 2 GiB"},
		nearlyFull + "ended 5 1 no room":  {"False", "NearlyFull", "stopped: no room"},
		roomy + "disk 90 etcd\n":          {"False", "DiskNearlyFull", "90% full"},
		roomy + "disk 90 other\n":         {"False", "DiskNearlyFull", "other files"},
		full:                              {"False", "NoSpace", "refuses writes"},
		roomy + "alarm NOSPACE\n":         {"False", "NoSpace", "refuses writes"},
		roomy + "alarm CORRUPT\n":         {"False", "Corrupt", "differs"},
		"":                                {"Unknown", "NotObserved", "not known"},
		"quota many 0\n":                  {"Unknown", "NotObserved", "not known"},
		roomy + "alarm FIRE\n":            {"Unknown", "NotObserved", "not known"},
		roomy + "Error: no\n":             {"Unknown", "NotObserved", "not known"},
	} {
		got := Condition(output)
		if got.Type != ConditionType || got.Status != want.status || got.Reason != want.reason || !strings.Contains(got.Message, want.words) {
			t.Errorf("%q: got %+v, want %+v", output, got, want)
		}
		if (got.Action == "") != (got.Status == "True") {
			t.Errorf("%q: got action %q, want one for problems only", output, got.Action)
		}
	}
}

func TestRemedy(t *testing.T) {
	const created = 1000
	told := Remedy(Client{}, full, nil, created)
	if err := (plan.Plan{Steps: []plan.Step{*told}, Observe: []plan.Observation{Observation(Client{})}}).Validate(); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		output string
		told   *plan.Step
		after  time.Duration
		want   string
	}{
		"enough room":                  {roomy, nil, 0, "none"},
		"unreadable":                   {"", nil, 0, "none"},
		"corrupt":                      {nearlyFull + "alarm CORRUPT", nil, 0, "none"},
		"disk full of other files":     {roomy + "disk 80 other", nil, 0, "none"},
		"disk full of etcd":            {roomy + "disk 80 etcd", nil, 0, "new"},
		"nearly full":                  {nearlyFull, nil, 0, "new"},
		"only the alarm is left":       {roomy + "alarm NOSPACE", nil, 0, "new"},
		"not started yet":              {full + "ended 7 1", told, 4 * time.Minute, "same"},
		"record lost in a reboot":      {full, told, 5 * time.Minute, "new"},
		"running long":                 {full + "running 1000", told, 20 * time.Minute, "same"},
		"running, and there is room":   {roomy + "running 1000", told, 20 * time.Minute, "same"},
		"running, and unreadable":      {"", told, 20 * time.Minute, "same"},
		"never ended":                  {full + "running 1000", told, time.Hour, "new"},
		"helped":                       {roomy + "ended 1000 30", told, time.Minute, "none"},
		"still full, too soon":         {full + "ended 1000 30 why", told, 89 * time.Second, "same"},
		"still full":                   {full + "ended 1000 30 why", told, 90 * time.Second, "new"},
		"still nearly full, too soon":  {nearlyFull + "ended 1000 30", told, 5 * time.Minute, "same"},
		"still nearly full":            {nearlyFull + "ended 1000 30", told, 6 * time.Minute, "new"},
		"nearly full again right away": {nearlyFull + "ended 1000 30", nil, time.Minute, "none"},
	} {
		got := "new"
		switch step := Remedy(Client{}, c.output, c.told, created+c.after.Milliseconds()); {
		case step == nil:
			got = "none"
		case c.told != nil && step.Hash() == c.told.Hash():
			got = "same"
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// FuzzOutput checks that the condition and the remedy agree, whatever a node reports.
func FuzzOutput(f *testing.F) {
	f.Add(full + "disk 95 etcd\nended 1000 30 why")
	f.Add(roomy + "disk 0 etcd\nrunning -1")
	f.Add("quota 0 80")
	f.Fuzz(func(t *testing.T, output string) {
		c := Condition(output)
		if step := Remedy(Client{}, output, nil, 1000); step != nil && c.Status != "False" {
			t.Errorf("got a remedy for condition %+v, want none", c)
		}
	})
}
