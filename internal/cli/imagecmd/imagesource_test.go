package imagecmd

import (
	"compress/gzip"
	"errors"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/store/imagefile"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// TestImageSource checks what a server stores for an operator's own disks and templates.
func TestImageSource(t *testing.T) {
	disk := writeFile(t, filepath.Join(t.TempDir(), "own.qcow2"), string(archivetest.QCOW2()))
	raw := writeFile(t, filepath.Join(t.TempDir(), "raw"), "pleiad-agent.service")
	withAgent := raw + ".qcow2"
	if out, err := exec.CommandContext(t.Context(), "qemu-img", "convert", "-f", "raw", "-O", "qcow2", raw, withAgent).CombinedOutput(); err != nil {
		t.Fatalf("qemu-img: %v\n%s", err, out)
	}
	packed := writeFile(t, raw+".gz", gzipped(t, readFile(t, withAgent)))
	files, err := imagefile.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		from        imageSource
		format      archive.Format
		kind, pause string
	}{
		"plain disk":       {imageSource{file: disk}, archive.QCOW2, archive.Plain, ""},
		"node disk":        {imageSource{file: withAgent, clusterType: "kubernetes", version: "v1.37.1"}, archive.QCOW2, "KUBERNETES", "pleiad.local/pause:3.10.2"},
		"packed node disk": {imageSource{file: packed, clusterType: "kubernetes", version: "v1.37.1"}, archive.QCOW2, "KUBERNETES", "pleiad.local/pause:3.10.2"},
		"plain template":   {imageSource{template: "/DC/vm/golden"}, archive.Template, archive.Plain, ""},
		"node template":    {imageSource{template: "golden", clusterType: "swarm", version: "v20.10.24"}, archive.Template, "SWARM", ""},
	} {
		var stored *imagefile.File
		s := &kit.Session{Progress: &kit.ProgressDisplay{W: io.Discard, Quiet: true}}
		_, err := tt.from.upload(t.Context(), s, func(body io.Reader) (_ *types.Task, err error) {
			stored, err = files.Save(t.Context(), name, body)
			return nil, err
		})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if m := stored.Manifest; m.Payloads[0].Format != tt.format || m.Kind != tt.kind || m.Images["pause"] != tt.pause {
			t.Errorf("%s: got %+v, want format %s, kind %s and pause image %q", name, m, tt.format, tt.kind, tt.pause)
		}
	}
}

func gzipped(t *testing.T, content string) string {
	t.Helper()
	var out strings.Builder
	w := gzip.NewWriter(&out)
	_, err := io.WriteString(w, content)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestCloudImageIsNoNodeImage(t *testing.T) {
	raw := strings.Repeat("\x00", 510) + "\x55\xaa"
	for _, content := range []string{raw, gzipped(t, raw)} {
		from := imageSource{file: writeFile(t, filepath.Join(t.TempDir(), "cloud.img"), content), clusterType: "kubernetes", version: "v1.37.1"}
		s := &kit.Session{Progress: &kit.ProgressDisplay{W: io.Discard, Quiet: true}}
		_, err := from.upload(t.Context(), s, func(io.Reader) (*types.Task, error) { return nil, nil })
		if want := "does not contain the Pleiad agent"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
