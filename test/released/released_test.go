package released

import (
	"crypto/tls"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	repository  = "../.."
	upgradePage = "docs/operate/upgrade.md"
	earlierPage = "docs/operate/upgrade-earlier.md"
	// differencesFile lists what a release had and no later one can have. A subject is a line
	// of the upgrade page, and its facts are regular expressions for "SUBJECT: FACT".
	differencesFile = "differences.txt"
)

var (
	recordAs     = flag.String("record", "", "record the surface of the release `VERSION` in testdata")
	recordCommit = flag.String("commit", "", "`COMMIT` of the release to record (default: its tag)")
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	check(t, err)
	return string(text)
}

func glob(t *testing.T, pattern ...string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(pattern...))
	check(t, err)
	return files
}

// releases returns the versions in the changelog. The newest counts once it has been recorded.
func releases(t *testing.T) (versions []string) {
	t.Helper()
	for i, m := range regexp.MustCompile(`(?m)^## (v\S+)`).FindAllStringSubmatch(read(t, repository, "CHANGELOG.md"), -1) {
		if i > 0 || len(glob(t, "testdata", m[1])) > 0 {
			versions = append(versions, m[1])
		}
	}
	if len(versions) == 0 {
		t.Fatal("got no releases from CHANGELOG.md")
	}
	return versions
}

func differences(t *testing.T, version string) surface {
	t.Helper()
	if len(glob(t, "testdata", version, differencesFile)) == 0 {
		return nil
	}
	return parseSurface(read(t, "testdata", version, differencesFile))
}

// observe returns the surface of a program by the names of its files in testdata.
func observe(t *testing.T, p *program, s *installation) map[string]surface {
	t.Helper()
	api := s.openAPI(t)
	return map[string]surface{
		"api.txt":      api,
		"routes.txt":   s.otherRoutes(t, p.routePatterns(t), api),
		"commands.txt": p.commands(t),
		"errors.txt":   p.errorCodes(t),
		"go.txt":       p.exportedNames(t),
		"output.txt":   s.play(t, read(t, "testdata", "scenario.txt")),
		"metrics.txt":  s.metrics(t),
	}
}

func TestProgramsKeepWorking(t *testing.T) {
	p := build(t, repository, "")
	s := p.start(t)
	today := observe(t, p, s)
	if len(s.failures) > 0 {
		t.Errorf("scenario.txt has lines that no longer end as expected:\n%s", strings.Join(s.failures, "\n"))
		delete(today, "output.txt") // one failure changes the output of most later lines
	} else {
		checkDockerFiles(t, s)
	}
	problems := compare(t, today)
	if len(problems) > 0 && !t.Failed() {
		// A command can outrun a reconciler. What is really lost is also missing in a second run.
		again := observe(t, p, p.start(t))
		for file, facts := range today {
			facts.addAll(again[file])
		}
		problems = compare(t, today)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
}

// checkDockerFiles fetches a certificate and its key separately, as the command line of v0.3.0 does.
func checkDockerFiles(t *testing.T, s *installation) {
	t.Helper()
	file := func(name, token string) []byte {
		return s.request(t, "GET", s.expand("/v1/clusters/$SWARM/access/"+name), "", token).body
	}
	certificate := file("cert.pem", s.token)
	pair, err := tls.X509KeyPair(certificate, file("key.pem", s.token))
	if err != nil {
		t.Fatalf("got %v, want a swarm's certificate and its key", err)
	}
	if left := time.Until(pair.Leaf.NotAfter); left > time.Hour || pair.Leaf.Subject.CommonName != "admin" {
		t.Errorf("got a certificate for %s that lasts %s, want admin's for an hour", pair.Leaf.Subject, left)
	}
	other := strings.TrimSpace(s.command(t, []string{"-n", "auth", "token", "create"}).stdout)
	if _, err := tls.X509KeyPair(certificate, file("key.pem", other)); err == nil || !strings.Contains(err.Error(), "does not match") {
		t.Errorf("got %v for the key of another token, want a mismatch", err)
	}
}

// compare describes what the releases had and today's program has not, except the known differences.
func compare(t *testing.T, today map[string]surface) (problems []string) {
	t.Helper()
	for _, version := range releases(t) {
		known := slices.Concat(slices.Collect(maps.Values(differences(t, version)))...)
		unused := slices.Clone(known)
		for file, now := range today {
			for subject, facts := range parseSurface(read(t, "testdata", version, file)).lostIn(now) {
				facts = slices.DeleteFunc(facts, func(fact string) bool {
					excuses := func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(subject + ": " + fact) }
					unused = slices.DeleteFunc(unused, excuses)
					return slices.ContainsFunc(known, excuses)
				})
				if len(facts) > 0 {
					lost := surface{subject: facts}.String() + replacements(facts, now[subject])
					problems = append(problems, fmt.Sprintf("today's program has lost this part of %s/%s:\n%s", version, file, lost))
				}
			}
		}
		if len(unused) > 0 && !t.Failed() {
			problems = append(problems, fmt.Sprintf("%s/%s excuses what is not lost; remove %q", version, differencesFile, unused))
		}
	}
	slices.Sort(problems)
	return problems
}

// replacements describes today's facts that start like lost ones.
func replacements(lost, now []string) string {
	firstWord := func(fact string) string { return strings.Fields(fact)[0] }
	similar := slices.DeleteFunc(slices.Clone(now), func(fact string) bool {
		return !slices.ContainsFunc(lost, func(l string) bool { return firstWord(l) == firstWord(fact) })
	})
	if len(similar) == 0 {
		return ""
	}
	return surface{"Today it has:": similar}.String()
}

// Each known difference is an item of a list under the release's heading, and the list has no others.
func TestUpgradePageListsTheDifferences(t *testing.T) {
	for _, version := range releases(t) {
		heading := "### Programs written for " + version + "\n"
		_, section, _ := strings.Cut(read(t, repository, upgradePage)+read(t, repository, earlierPage), heading)
		section, _, _ = strings.Cut(section, "\n#")
		var listed []string
		for _, item := range strings.Split(section, "\n- ")[1:] {
			item, _, _ = strings.Cut(item, "\n\n")
			listed = append(listed, strings.Join(strings.Fields(item), " "))
		}
		slices.Sort(listed)
		if want := slices.Sorted(maps.Keys(differences(t, version))); !slices.Equal(listed, want) {
			t.Errorf("%s: under %sgot\n%s\nwant the items of %s:\n%s", upgradePage, heading, strings.Join(listed, "\n"), differencesFile, strings.Join(want, "\n"))
		}
	}
}

// TestRecord records a release. It keeps only the facts that hold in several runs, because others
// depend on timing.
func TestRecord(t *testing.T) {
	if *recordAs == "" {
		t.Skip("run make record-release")
	}
	const runs = 3
	commit := *recordCommit
	if commit == "" {
		commit = *recordAs
	}
	commit = strings.TrimSpace(run(t, repository, "git", "rev-parse", "--verify", commit+"^{commit}"))
	source, tar := t.TempDir(), filepath.Join(t.TempDir(), "source.tar")
	run(t, repository, "git", "archive", "--output", tar, commit)
	run(t, source, "tar", "-xf", tar)

	p, recorded := build(t, source, *recordAs), map[string]surface{}
	for i := range runs {
		s := p.start(t)
		for file, now := range observe(t, p, s) {
			if i > 0 {
				now = now.commonWith(recorded[file])
			}
			recorded[file] = now
		}
		if i == 0 && len(s.failures) > 0 {
			t.Logf("%s does not offer these lines of the scenario:\n%s", *recordAs, strings.Join(s.failures, "\n"))
		}
	}
	dir := filepath.Join("testdata", *recordAs)
	check(t, os.MkdirAll(dir, 0o750))
	recordKinds(t, commit, dir)
	for file, facts := range recorded {
		text := fmt.Sprintf("# Recorded by \"make record-release VERSION=%s COMMIT=%.7s\". Do not edit.\n%s", *recordAs, commit, facts)
		check(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
	}
}
