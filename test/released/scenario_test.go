package released

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"
)

var (
	wordPattern    = regexp.MustCompile(`'[^']*'|\S+`)
	requestPattern = regexp.MustCompile(`^(GET|POST|PUT|PATCH|DELETE) (\S+) ?(.*)`)
	// The rows of these commands have no fixed order or number.
	listPattern = regexp.MustCompile(` (list\S*|tasks|history|status|quota show|iam show)( |$)`)
)

// play runs a scenario, and returns what each of its lines has printed. scenario.txt explains the syntax.
func (s *installation) play(t *testing.T, scenario string) surface {
	t.Helper()
	facts, runs := surface{}, map[string]int{}
	for line := range strings.SplitSeq(scenario, "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		line, variable, _ := strings.Cut(line, " > ")
		lines := []string{line}
		if rest, both := strings.CutPrefix(line, "* "); both {
			lines = []string{"-n " + rest, "-o json " + rest}
		}
		for _, line := range lines {
			subject := "$ " + line
			if runs[line]++; runs[line] > 1 {
				subject += fmt.Sprintf(" (run %d)", runs[line])
			}
			for _, fact := range s.playLine(t, line, variable) {
				facts.add(subject, "%s", fact)
			}
		}
	}
	return facts
}

// playLine returns no facts for a line that does not end as expected, which is how a release skips
// the commands that it does not have yet.
func (s *installation) playLine(t *testing.T, line, variable string) (facts []string) {
	t.Helper()
	line, repeat := strings.CutPrefix(line, "? ")
	line, wantFailure := strings.CutPrefix(line, "! ")
	var failed bool
	var output, complaint string
	if m := requestPattern.FindStringSubmatch(s.expand(line)); m != nil {
		r := s.request(t, m[1], m[2], m[3], s.token)
		failed, output = r.status >= http.StatusBadRequest, string(r.body)
		facts = []string{fmt.Sprintf("status %d %s", r.status, r.contentType)}
	} else {
		words := wordPattern.FindAllString(line, -1)
		for i, word := range words {
			words[i] = s.expand(strings.Trim(word, "'"))
		}
		r := s.command(t, words)
		for deadline := time.Now().Add(callTimeout); repeat && r.exitCode == 1 && time.Now().Before(deadline); {
			<-time.After(time.Second / 4)
			r = s.command(t, words)
		}
		failed, output, complaint = r.exitCode != 0, r.stdout, r.stderr
		facts = []string{fmt.Sprintf("exit %d", r.exitCode)}
	}
	if failed != wantFailure {
		s.failures = append(s.failures, fmt.Sprintf("%s: got %s: %.200q", line, facts[0], complaint+output))
		return nil
	}
	if words := strings.Fields(output); variable != "" && len(words) > 0 {
		s.variables[variable] = words[0]
	}
	if failed && json.Valid([]byte(complaint)) {
		output = complaint
	}
	return append(facts, s.describe(output, listPattern.MatchString(line))...)
}

func (s *installation) expand(text string) string {
	return os.Expand(text, func(name string) string { return cmp.Or(s.variables[name], "missing") })
}

// describe returns what a program can rely on in some output.
func (s *installation) describe(output string, isList bool) (facts []string) {
	var value any
	isYAML := strings.HasPrefix(output, "apiVersion:")
	if json.Unmarshal([]byte(output), &value) == nil || isYAML && yaml.Unmarshal([]byte(output), &value) == nil {
		return s.describeValue("", value)
	}
	lines := slices.Collect(strings.Lines(pemPattern.ReplaceAllString(output, "<$1>")))
	for i, line := range lines {
		columns := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		for j := range columns {
			columns[j] = s.mask(columns[j])
		}
		text := elapsedPattern.ReplaceAllString(strings.Join(columns, "\t"), "$1<NUMBER>")
		if isList {
			facts = append(facts, "row: "+text)
		} else {
			facts = append(facts, fmt.Sprintf("line %d: %s", i+1, text))
		}
	}
	if len(lines) == 1 && !isList {
		facts = append(facts, "line 1 is the only one") // as id=$(pleiad -n ...) needs
	}
	return facts
}

// describeValue returns the type of each part of a document, and the value of each string.
func (s *installation) describeValue(path string, value any) (facts []string) {
	if progressPattern.MatchString(path) && !strings.HasSuffix(path, "[].type") {
		return nil
	}
	name := cmp.Or(path, ".")
	switch v := value.(type) {
	case map[string]any:
		facts = []string{name + " object"}
		for key, part := range v {
			facts = append(facts, s.describeValue(path+"."+s.mask(key), part)...)
		}
	case []any:
		facts = []string{name + " array"}
		for _, part := range v {
			facts = append(facts, s.describeValue(name+"[]", part)...)
		}
	case string:
		facts = []string{fmt.Sprintf("%s %q", name, s.mask(pemPattern.ReplaceAllString(v, "<$1>")))}
	case float64:
		facts = []string{name + " number"}
	case bool:
		facts = []string{fmt.Sprint(name, " ", v)}
	}
	return facts
}

var (
	pemPattern     = regexp.MustCompile(`-----BEGIN ([A-Z ]+)-----[^-]*-----END [A-Z ]+-----`)
	elapsedPattern = regexp.MustCompile(`(<TIME>\t)\d+\b`)
	// How a task proceeds and what conditions say is up to each release. api.txt has their fields.
	progressPattern = regexp.MustCompile(`\.(steps|conditions)\[\]\.`)
	// Sentences are for people, and can be reworded.
	prosePattern = regexp.MustCompile(`\b[a-z]+ [a-z]+\b.* |\S+ \S+ [a-z]+\b`)
)

// masks replace what differs from run to run, in this order.
var masks = []struct {
	name    string
	pattern *regexp.Regexp
}{
	{"<SECRET>", regexp.MustCompile(`pleiad_\S{40,}|eyJ[\w.-]{40,}`)},
	{"<ID>", regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)},
	{"<HEX>", regexp.MustCompile(`\b[0-9a-f]{16,}\b`)},
	{"<DATA>", regexp.MustCompile(`[A-Za-z0-9+/]{80,}=*`)},
	{"<TIME>", regexp.MustCompile(`\b\d{13}\b`)},
	{"<NUMBER>", regexp.MustCompile(`^\d{4,}$`)}, // such as the size of a file
	{"<DATE>", regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC`)},
	{"<RFC3339>", regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)},
	{"<DURATION>", regexp.MustCompile(`\b(\d+m)?\d+(\.\d+)?s\b`)},
	{"<SERVER>", regexp.MustCompile(`127\.0\.0\.1:\d+`)},
	{"<IP>", regexp.MustCompile(`\b100\.72\.0\.\d{2,}\b`)},
	{"<MAC>", regexp.MustCompile(`\b([0-9a-f]{2}:){5}[0-9a-f]{2}\b`)},
}

func (s *installation) mask(text string) string {
	if prosePattern.MatchString(text) {
		return "<TEXT>"
	}
	for _, name := range slices.Sorted(maps.Keys(s.variables)) {
		text = strings.ReplaceAll(text, s.variables[name], "$"+name)
	}
	for _, m := range masks {
		text = m.pattern.ReplaceAllLiteralString(text, m.name)
	}
	return text
}
