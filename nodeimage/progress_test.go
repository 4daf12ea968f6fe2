package nodeimage

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// record returns a step and a function that returns the details it has reported.
func record(t *testing.T) (*step, func() []string) {
	t.Helper()
	var details []string
	r := &reporter{listen: func(e Event) { details = append(details, e.Detail) }}
	return r.start("test", "start"), func() []string { return details }
}

// TestGoBuildProgress compiles a small module and expects reports about its package
// and the linker.
func TestGoBuildProgress(t *testing.T) {
	dir, out := t.TempDir(), t.TempDir()
	for name, content := range map[string]string{
		"go.mod":      "module example.test/m\n\ngo 1.26\n",
		"main.go":     "package main\n\nimport \"example.test/m/part\"\n\nfunc main() { println(part.Name) }\n",
		"part/one.go": "package part\n\nconst Name = \"" + dir + strconv.FormatInt(time.Now().UnixNano(), 10) + "\"\n", // not in the build cache
	} {
		if err := writeAt(dir, name, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	step, details := record(t)
	g, err := newGoBuild(component{Name: "m", Version: "v1.0.0"}, dir, "amd64", step)
	if err != nil {
		t.Fatal(err)
	}
	binaries := []binary{{Name: "m", Package: "."}, {Name: "other", Link: "m"}}
	if err := g.run(t.Context(), binaries, out); err != nil {
		t.Fatal(err)
	}
	if got := details(); got[len(got)-1] != "linking" || g.compiled != len(g.libraries) || !g.libraries["example.test/m/part"] {
		t.Errorf("compiled %d of the packages %v, got reports %q", g.compiled, g.libraries, got)
	}
	if _, err := os.Stat(filepath.Join(out, "m")); err != nil {
		t.Error(err)
	}
}

func TestBootstrapProgress(t *testing.T) {
	step, details := record(t)
	p := bootstrapProgress{step: step}
	for line := range strings.Lines(`I: downloading packages with apt...
0 upgraded, 2 newly installed, 0 to remove and 0 not upgraded.
I: installing essential packages...
Setting up dash (0.5.12-2) ...
Setting up libc6 (2.36-9) ...
I: installing remaining packages inside the chroot...
0 upgraded, 64 newly installed, 0 to remove and 0 not upgraded.
Setting up dbus (1.14.10-1) ...
`) {
		step.last = step.start.Add(-progressInterval) // report every line
		p.line(strings.TrimSpace(line))
	}
	want := []string{
		"start", "downloading packages with apt", "installing essential packages",
		"installing essential packages, 1 of 2", "installing essential packages, 2 of 2",
		"installing remaining packages inside the chroot", "installing remaining packages inside the chroot, 1 of 64",
	}
	if got := details(); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestPackedPattern(t *testing.T) {
	m := packed.FindStringSubmatch("[=========/           ]  200/1240  16%")
	if want := []string{"200", "1240", "16%"}; m == nil || !slices.Equal(m[1:], want) {
		t.Errorf("got %q, want %q", m, want)
	}
}

// TestWaitForCache checks that a build reports that it waits for another one, and
// that the waiting ends.
func TestWaitForCache(t *testing.T) {
	c := testCache(t)
	ctx, cancel := context.WithCancel(t.Context())
	var states []State
	r := &reporter{listen: func(e Event) {
		states = append(states, e.State)
		cancel()
	}}
	if _, err := waitForCache(ctx, c.dir, r); err == nil {
		t.Error("got the cache of a running build")
	}
	if want := []State{Started, Failed}; !slices.Equal(states, want) {
		t.Errorf("got states %q, want %q", states, want)
	}
}

func TestLinkDuplicates(t *testing.T) {
	root := t.TempDir()
	large := strings.Repeat("program ", duplicateSize/8)
	other := strings.Repeat("content ", duplicateSize/8)
	for name, content := range map[string]string{"a": large, "b/c": large, "d": other, "small": "x", "tiny": "x", "mode": large} {
		mode := os.FileMode(0o755)
		if name == "mode" {
			mode = 0o644
		}
		if err := writeAt(root, name, []byte(content), mode); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // existing links stay
		if err := linkDuplicates(root); err != nil {
			t.Fatal(err)
		}
	}
	a, err := os.Stat(filepath.Join(root, "a"))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"b/c": true, "d": false, "mode": false} {
		f, err := os.Stat(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		if got := os.SameFile(a, f); got != want {
			t.Errorf("%s is a link to a: got %t, want %t", name, got, want)
		}
	}
	small, err1 := os.Stat(filepath.Join(root, "small"))
	tiny, err2 := os.Stat(filepath.Join(root, "tiny"))
	if err1 != nil || err2 != nil || os.SameFile(small, tiny) {
		t.Errorf("small files were linked (%v, %v)", err1, err2)
	}
}
