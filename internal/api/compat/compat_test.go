package compat_test

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/api/compat"
)

var update = flag.Bool("update", false, "rewrite docs/reference/photon-compatibility.md")

type row = compat.Row

// lines reads a table from testdata. Tabs separate fields, and # starts a comment.
func lines(t testing.TB, name string) [][]string {
	t.Helper()
	f, err := os.Open(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var all [][]string
	for scan := bufio.NewScanner(f); scan.Scan(); {
		if line := scan.Text(); !strings.HasPrefix(line, "#") {
			all = append(all, strings.Split(line, "\t"))
		}
	}
	return all
}

func contracts(t testing.TB) []contract {
	var all []contract
	for _, f := range lines(t, "endpoints.txt") {
		all = append(all, contract{f[0], f[1], f[2], f[3], strings.Fields(f[4])})
	}
	if len(all) < 300 {
		t.Fatalf("got %d endpoints, want at least 300", len(all))
	}
	return all
}

// TestCompat sends a request for every documented endpoint of Photon to a complete server,
// and checks that docs/reference/photon-compatibility.md matches the answers.
func TestCompat(t *testing.T) {
	w := newWorld(t)
	w.createAll()
	var doc document
	found, later := readFields(t, "fields.txt"), readFields(t, "fields-1.2.1.txt")
	later.zeroes = true // the client is written in Go
	for _, c := range contracts(t) {
		var r row
		for _, known := range compat.Rows(c.version) {
			if known.Method == c.method && known.Path == c.path {
				r = known
			}
		}
		if r.Path == "" {
			t.Errorf("%s %s %s is missing in the table", c.version, c.method, c.path)
			continue
		}
		t.Run(fmt.Sprintf("%s %s %s", c.version, c.method, c.path), func(t *testing.T) {
			w.t = t
			state, answer, fault := w.probe(c, r)
			if fault != "" {
				t.Error(fault)
			}
			if state == works {
				of := found
				if c.version == "1.2.1" {
					of = later
				}
				for _, fault := range of.check(c.answers, answer.body) {
					t.Error(fault)
				}
			}
			doc.endpoint(c, r, state)
		})
		w.t = t
	}
	var missing []string
	doc.answers, missing = found.table()
	doc.laterAnswers, _ = later.table()
	if len(missing) > 0 {
		t.Errorf("no answer has the required fields %v", missing)
	}
	doc.operations = taskOperations(w)
	document := readOpenAPI(w)
	doc.requests = found.specs(document)
	doc.routes, doc.fields = found.additive(document)
	doc.check(t)
}
