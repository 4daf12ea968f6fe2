package cli

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
)

func TestSetupWithATypeThatTheImageCarries(t *testing.T) {
	t.Parallel()
	in := startInstallation(t)
	c := in.here(t)
	image, err := io.ReadAll(controltest.KindImage(t, "QUEUE", "v1.0.0", controltest.Queue, "group: workers", "group: extra"))
	if err != nil {
		t.Fatal(err)
	}
	c.mustRun("", in.setupLine("--image", writeFile(t, filepath.Join(c.home, "queue.tar"), string(image)))...)
	wantAll(t, c.mustRun("", "-n", "cluster", "list"), "QUEUE", "READY")
}

func TestSetupFindsTheDataDirectory(t *testing.T) {
	t.Parallel()
	in, c := startInstallation(t), elsewhere(t)
	wantAll(t, c.mustFail("", "setup", "link"), "with the data directory", "systemctl status pleiad", "--data-dir")
	dir := in.here(t).env["PLEIAD_DATA_DIR"]
	wantAll(t, c.mustRun("", "setup", "link", "--data-dir", dir), "/setup#")
	if got := c.mustFail("admin\nn\n", "setup", "--data-dir", dir); !strings.Contains(got, "reserved") || strings.Contains(got, "New password") {
		t.Errorf("got %s, want the name refused before the question for a password", got)
	}
	_, stderr, _ := c.run("", in.setupLine("--data-dir", dir)...)
	wantAll(t, stderr, filepath.Join(dir, "seal.key"), "pleiad backup")
	wantAll(t, c.mustRun("", "cluster", "history", "first"), "CREATE_CLUSTER", "ada")
}
