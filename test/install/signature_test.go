package install

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestReleaseIsSigned verifies a signature with the commands of the manual.
func TestReleaseIsSigned(t *testing.T) {
	env(t, "PLEIAD_RELEASE")
	dist, keys := t.TempDir(), t.TempDir()
	image := filepath.Join(dist, "image.tar")
	check(t, os.WriteFile(image, []byte("an image"), 0o600))

	for _, name := range []string{"releaser", "stranger"} {
		run(t, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(keys, name))
	}
	run(t, "cp", filepath.Join(keys, "releaser.pub"), filepath.Join(dist, "release-key.pub"))

	release := func(key string) (string, error) {
		return try("env", "DIST="+dist, "SIGNING_KEY="+key, "../../hack/release", "images", image)
	}
	commands := regexp.MustCompile("(?s)```sh\n([^`]*ssh-keygen -Y verify.*?)```").FindStringSubmatch(read(t, "../../docs/start/install.md"))[1]
	expectVerified := func(when string, want bool) {
		t.Helper()
		if out, err := try("env", "-C", dist, "sh", "-ec", commands); (err == nil) != want {
			t.Errorf("%s: got %v, want verified=%t\n%s", when, err, want, out)
		}
	}

	for _, c := range []struct {
		key      string
		verified bool
	}{{filepath.Join(keys, "stranger"), false}, {filepath.Join(keys, "releaser"), true}, {"", false}, {filepath.Join(keys, "releaser"), true}} {
		_, err := release(c.key)
		check(t, err)
		expectVerified("with the key "+c.key, c.verified)
	}

	if out, err := release(image); err == nil || !strings.Contains(out, "ssh-keygen -t ed25519") {
		t.Errorf("got %v and %q for a file that is no key, want advice", err, out)
	}
	expectVerified("after a refusal", true)

	check(t, os.WriteFile(image, []byte("another image"), 0o600))
	run(t, "env", "-C", dist, "sh", "-c", "sha256sum image.tar >SHA256SUMS")
	expectVerified("with other checksums", false)
}
