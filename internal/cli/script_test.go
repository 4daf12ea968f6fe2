package cli

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/auth/pki"
)

var update = flag.Bool("update", false, "rewrite testdata from the output of the commands")

// TestScripts runs the sessions in testdata. "$ " starts a command line and "< " an
// answer of the user. Then follow standard output, standard error with "! " before
// each line, and the exit code if it is not 0. Comments start with "#". After the
// comment "# context: none", the session starts without a context file, and after
// "# cluster: jobs" the server also has batchCluster.
func TestScripts(t *testing.T) {
	scripts, err := filepath.Glob("testdata/*.session")
	if err != nil || len(scripts) == 0 {
		t.Fatalf("no sessions: %v", err)
	}
	for _, path := range scripts {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".session"), func(t *testing.T) {
			content, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			server := newTestServer(t)
			if strings.Contains(string(content), "# cluster: jobs\n") {
				server.clusters.put(batchCluster)
			}
			c := loggedIn(t, server)
			if strings.Contains(string(content), "# context: none\n") {
				c = newConsole(t)
			}
			writeFile(t, filepath.Join(c.home, "image.tar"), strings.Repeat("x", 4096))
			company, err := os.ReadFile("testdata/company.pem")
			if err != nil {
				t.Fatal(err)
			}
			writeFile(t, filepath.Join(c.home, "company.pem"), string(company))
			writeFile(t, filepath.Join(c.home, "hosts.yml"), hostsFile)
			writeFile(t, filepath.Join(c.home, "token"), testToken+"\n")
			places := strings.NewReplacer("$HEX", server.fingerprint, "$URL", server.url, "$CA", pki.FormatFingerprint(server.fingerprint), "$HOME", c.home)
			got := play(c, string(content), places)
			got = strings.NewReplacer(server.fingerprint, "$HEX", server.url, "$URL", pki.FormatFingerprint(server.fingerprint), "$CA", c.home, "$HOME").Replace(got)
			got = rates.ReplaceAllString(got, "(100%), RATE, TIME")
			got = ages.ReplaceAllString(got, "MANY d")
			if *update {
				if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			if got != string(content) {
				t.Errorf("run the test with -update and check the difference:\n%s", firstDifference(got, string(content)))
			}
		})
	}
}

// hostsFile contains new hosts, one that exists, and one that the server refuses.
const hostsFile = `
deployment:
  resume_system: true
hosts:
- address_ranges: 100.64.1.10-100.64.1.12, esx.example.com
  username: root
  password: 0123
  availability_zone: rack-9
  usage_tags: [mgmt, cloud]
  metadata: {MANAGEMENT_DATASTORE: datastore1}
- address_ranges: unix:/run/lxd.socket
  driver: lxd
- address_ranges: taken.example.com
`

// rates matches the speed and duration of an upload, which differ in each run.
var rates = regexp.MustCompile(`\(100%\), [0-9.]+ [KMGT]?i?B/s, [0-9.]+s`)

// ages matches that of an object from 1970.
var ages = regexp.MustCompile(`\b\d{5}d\b`)

// play runs the commands of a session and returns the session with their output.
func play(c *console, script string, places *strings.Replacer) string {
	var got strings.Builder
	lines := strings.Split(strings.TrimSuffix(script, "\n"), "\n")
	for i := 0; i < len(lines); i++ {
		if strings.HasPrefix(lines[i], "#") || lines[i] == "" && (i == 0 || strings.HasPrefix(lines[i-1], "#")) {
			fmt.Fprintln(&got, lines[i])
			continue
		}
		command, isCommand := strings.CutPrefix(lines[i], "$ pleiad ")
		if !isCommand {
			continue // the expected output
		}
		fmt.Fprintln(&got, lines[i])
		var stdin strings.Builder
		for i+1 < len(lines) && strings.HasPrefix(lines[i+1], "< ") {
			i++
			fmt.Fprintln(&got, lines[i])
			fmt.Fprintln(&stdin, lines[i][2:])
		}
		stdout, stderr, code := c.run(stdin.String(), words(places.Replace(command))...)
		got.WriteString(stdout)
		for line := range strings.Lines(stderr) {
			got.WriteString("! " + strings.TrimSuffix(line, "\n") + "\n")
		}
		if code != 0 {
			fmt.Fprintf(&got, "[exit %d]\n", code)
		}
		got.WriteString("\n")
	}
	return strings.TrimSuffix(got.String(), "\n")
}

// words splits a command line at spaces, except inside single quotes.
func words(line string) []string {
	var all []string
	for i, part := range strings.Split(line, "'") {
		if i%2 == 1 {
			all = append(all, part)
		} else {
			all = append(all, strings.Fields(part)...)
		}
	}
	return all
}

func firstDifference(got, want string) string {
	g, w := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range max(len(g), len(w)) {
		var a, b string
		if i < len(g) {
			a = g[i]
		}
		if i < len(w) {
			b = w[i]
		}
		if a != b {
			return fmt.Sprintf("line %d\n got: %q\nwant: %q", i+1, a, b)
		}
	}
	return "the line break at the end"
}
