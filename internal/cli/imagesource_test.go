package cli

import (
	"io"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/pleiad/pleiad/internal/imagefile"
	"github.com/pleiad/pleiad/internal/model"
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
	files, err := imagefile.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		from        imageSource
		format      archive.Format
		kind, pause string
	}{
		"plain disk":     {imageSource{file: disk}, archive.QCOW2, archive.Plain, ""},
		"node disk":      {imageSource{file: withAgent, clusterType: "kubernetes", version: "v1.37.1"}, archive.QCOW2, "KUBERNETES", "pleiad.local/pause:3.10.2"},
		"plain template": {imageSource{template: "/DC/vm/golden"}, archive.Template, archive.Plain, ""},
		"node template":  {imageSource{template: "golden", clusterType: "swarm", version: "v20.10.24"}, archive.Template, "SWARM", ""},
	} {
		var stored *imagefile.File
		s := &session{progress: &progressDisplay{w: io.Discard, quiet: true}}
		_, err := tt.from.upload(s, func(body io.Reader) (_ *model.Task, err error) {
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
