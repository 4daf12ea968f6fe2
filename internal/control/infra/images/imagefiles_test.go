package images_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

func TestIncompleteDiscIsRefused(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	id := w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w, "box")))
	_, err := s.VMs.AttachISO(t.Context(), id, "tools.iso", bytes.NewReader(controltest.EmptyDisc()[:controltest.DiscSize-2048]))
	_ = controltest.Refused(t, err, model.CodeUnsupportedImageFileType)
	if got := w.Fleet.Host("h1").Disc(id); got != "" || len(controltest.GetVM(w, id).AttachedISOs) != 0 {
		t.Errorf("got disc %q in the drive, want none", got)
	}
	_, err = s.VMs.AttachISO(t.Context(), id, "tools (1).iso", bytes.NewReader(controltest.EmptyDisc()))
	if got := controltest.Refused(t, err, model.CodeInvalidEntity).Action; !strings.Contains(got, "tools-1.iso: pass --name") {
		t.Errorf("got action %q, want a valid name and the flag", got)
	}
}

// logWatch calls seen for each line of a log that has a text.
type logWatch struct {
	text string
	seen func()
}

func (l logWatch) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(l.text)) {
		l.seen()
	}
	return len(line), nil
}

// Earlier releases took every compressed file for an LXD image.
func TestMisreadImageHasAWarning(t *testing.T) {
	t.Parallel()
	w, _ := controltest.SetUpForVMs(t, "h1")
	w.Stop()
	var file bytes.Buffer
	packer := gzip.NewWriter(&file)
	_, err := packer.Write(archivetest.QCOW2())
	if err := errors.Join(err, packer.Close()); err != nil {
		t.Fatal(err)
	}
	p, err1 := archive.DescribeReader(bytes.NewReader(file.Bytes()), "image", archive.LXDUnified)
	stored, err2 := archive.Wrap(archive.PlainManifest(), p, bytes.NewReader(file.Bytes()))
	if err := errors.Join(err1, err2, w.Files.Import(t.Context(), "old", p.Size, p.SHA256, stored)); err != nil {
		t.Fatal(err)
	}
	w.Update(func(tx *store.Tx) error {
		return store.Images.Put(tx, &model.Image{
			Meta: model.Meta{ID: "old", Name: "old"}, State: model.StateReady, ReplicationType: "ON_DEMAND",
			Size: p.Size, SHA256: p.SHA256, Formats: []string{string(archive.LXDUnified)},
		})
	})
	found := make(chan struct{})
	upgraded := w.Config("a")
	upgraded.Logger = slog.New(slog.NewTextHandler(logWatch{"is unusable", sync.OnceFunc(func() { close(found) })}, nil))
	s := controltest.Run(control.New(upgraded))
	w.Serve(s)
	select {
	case <-found:
	case <-time.After(time.Minute):
	}
	if got := s.Images.ImageWarnings("old"); len(got) != 1 || !strings.Contains(got[0], "compressed qcow2") {
		t.Errorf("got warnings %q, want one about the compressed disk", got)
	}
	id := w.Done(s.Images.CreateImage(t.Context(), "old", "ON_DEMAND", &file))
	if img, err := store.Images.Get(w.Store, id); err != nil || !slices.Equal(img.Formats, []string{"qcow2"}) || s.Images.ImageWarnings(id) != nil {
		t.Errorf("got image %+v, %v, want a qcow2 disk without warnings", img, err)
	}
	w.Done(s.Images.DeleteImage(t.Context(), "old"))
}
