package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// unusedCodes lists the error codes of Photon that Pleiad does not use, because the error
// cannot happen or has a more specific code.
var unusedCodes = []string{
	"StepNotCompleted", "HostSetAvailabilityZoneFailed", "TaskNotCompleted", "VCenterImportError", "OpenStackImportError",
	"DeploymentTriggerFailure", "HostDeprovisionFailed", "OutOfThreadPoolWorker", "AuthInitializationFailure",
}

// Error codes have the same HTTP status as in Photon.
func TestCodes(t *testing.T) {
	source, err := os.ReadFile(filepath.Join("..", "..", "model", "error.go"))
	if err != nil {
		t.Fatal(err)
	}
	used := 0
	for _, c := range lines(t, "codes.txt") {
		code, status := c[0], c[1]
		known := strings.Contains(string(source), strconv.Quote(code))
		if known {
			used++
		}
		if slices.Contains(unusedCodes, code) {
			if known {
				t.Errorf("%s is used, but listed as unused", code)
			}
			continue
		}
		if got := strconv.Itoa(model.Code(code).Status()); got != status {
			t.Errorf("%s: got status %s, want %s", code, got, status)
		}
	}
	if used < 50 {
		t.Errorf("got %d codes of Photon in use, want at least 50", used)
	}
}

// taskOperations returns the operations of all tasks and steps, as rows of the documentation.
func taskOperations(w *world) (rows []string) {
	var known []string
	for _, l := range lines(w.t, "operations.txt") {
		known = append(known, l[0])
	}
	seen := map[string]bool{}
	for next := "/tasks"; next != ""; {
		page := w.send("GET", next, nil)
		tasks, _ := page.body["items"].([]any)
		for _, item := range tasks {
			task := item.(map[string]any)
			seen[task["operation"].(string)] = true
			for _, step := range task["steps"].([]any) {
				seen[step.(map[string]any)["operation"].(string)] = true
			}
		}
		next, _ = page.body["nextPageLink"].(string)
	}
	for name := range seen {
		state := "additive"
		if slices.Contains(known, name) {
			state = works
		}
		rows = append(rows, fmt.Sprintf("| %s | %s |", name, state))
	}
	slices.Sort(rows)
	return rows
}
