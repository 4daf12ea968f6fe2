package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// v060 is the commit of the release whose faults later servers mend.
const v060 = "05a1d57"

// release has the programs and node images of an earlier release. It builds each when a test needs it.
type release struct{ commit, dir, cache string }

// openRelease keeps what it builds in PLEIAD_RELEASES/COMMIT, or until the end of the test.
func openRelease(t *testing.T, commit string) release {
	t.Helper()
	r := release{commit: commit, dir: t.TempDir(), cache: os.Getenv("PLEIAD_IMAGE_CACHE")}
	if r.cache == "" {
		t.Skip("builds an earlier release, which takes minutes: run it with `make test-server-upgrade`")
	}

	if kept := os.Getenv("PLEIAD_RELEASES"); kept != "" {
		r.dir = filepath.Join(kept, commit)
	}

	return r
}

// program returns the path of one of the programs in cmd.
func (r release) program(t *testing.T, name string) string {
	t.Helper()
	file := filepath.Join(r.dir, name)
	if _, err := os.Stat(file); err == nil {
		return file
	}

	source := t.TempDir()
	runIn(t, "../..", "git", "archive", "--output", filepath.Join(source, "source.tar"), r.commit)
	runIn(t, source, "tar", "-xf", "source.tar")
	runIn(t, source, "go", "build", "-buildvcs=false", "-o", file, "./cmd/"+name)

	return file
}

// image returns the path of a kind's node image.
func (r release) image(t *testing.T, kind string) string {
	t.Helper()
	file := filepath.Join(r.dir, kind+".tar")
	if _, err := os.Stat(file); err == nil {
		return file
	}

	builder := &box{dir: r.dir, pleiad: r.program(t, "pleiad")}
	builder.run(t, 90*time.Minute, "image", "build", kind, "--file", file, "--cache-dir", r.cache)

	return file
}

// use lets the test's next box run the release's server.
func (r release) use(t *testing.T) {
	t.Helper()
	t.Setenv("PLEIAD", r.program(t, "pleiad"))

	// Not every release's devbox keeps LXD from downloading a list of instance types.
	t.Setenv("HTTPS_PROXY", "http://127.0.0.1:0")
	t.Setenv("NO_PROXY", "100.64.0.0/10")
}

func runIn(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}
