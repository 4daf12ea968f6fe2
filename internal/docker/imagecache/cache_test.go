package imagecache

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moby/moby/api/types/image"
	"github.com/opencontainers/go-digest"

	"github.com/pleiad/pleiad/internal/model"
)

func described(content string, tags ...string) image.InspectResponse {
	return image.InspectResponse{ID: digest.FromString(content).String(), RepoTags: tags}
}

func add(c *Cache, project, content string, tags ...string) error {
	return c.Add(project, described(content, tags...), func(w io.Writer) error {
		_, err := io.WriteString(w, content)
		return err
	})
}

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func checkFiles(t *testing.T, c *Cache, want int) {
	t.Helper()
	if got, _ := filepath.Glob(filepath.Join(c.Dir, "*", "*")); len(got) != want {
		t.Errorf("got the files %v, want %d", got, want)
	}
}

func TestATagMovesToTheNewImage(t *testing.T) {
	c := &Cache{Dir: t.TempDir(), Limit: 100}
	check(t, add(c, "p", "old", "app:latest", "app:1"), add(c, "p", "new", "app:latest"), add(c, "other", "theirs", "secret:1"))
	check(t, c.Add("p", described("new", "app:2"), func(io.Writer) error { return errors.New("it was saved again") }))
	all, err := c.Index("p")
	check(t, err)
	old, now := described("old").ID, described("new").ID
	for name, want := range map[string]string{
		"app": now, model.DockerHub + "/library/app:2": now, "app:1": old, old: old, old[7:15]: old, "app:3": "", "": "", "sha256:": "", "secret:1": "", described("theirs").ID: "",
	} {
		if got := cmp.Or(all.Find(name), &Image{}).ID; got != want {
			t.Errorf("%q: got the image %q, want %q", name, got, want)
		}
	}
}

func TestLimit(t *testing.T) {
	c := &Cache{Dir: t.TempDir(), Limit: 10}
	check(t, add(c, "p", "123456"), add(c, "other", "123456"))
	// The second image takes the room while the first is being saved.
	meanwhile := c.Add("p", described("slow"), func(w io.Writer) error {
		_, err := io.WriteString(w, "slow")
		return errors.Join(err, add(c, "p", "abc"))
	})
	for _, err := range []error{meanwhile, add(c, "p", "de")} {
		if !errors.Is(err, model.ErrorOf(model.CodeQuotaError)) {
			t.Errorf("got %v, want a quota error", err)
		}
	}
	checkFiles(t, c, 5)
	check(t, c.Change("p", func(all Index) (Index, error) { return all[1:], nil }), add(c, "p", "de"))
	checkFiles(t, c, 5)
}

func TestTwoPullsOfOneImage(t *testing.T) {
	c := &Cache{Dir: t.TempDir(), Limit: 10}
	check(t, c.Add("p", described("same", "a:1"), func(io.Writer) error { return add(c, "p", "same", "b:1") }))
	if all, err := c.Index("p"); err != nil || len(all) != 1 || len(all[0].RepoTags) != 2 {
		t.Errorf("got %v, %v; want one image with both tags", all, err)
	}
}

func TestAnIDIsNoPath(t *testing.T) {
	c := &Cache{Dir: t.TempDir(), Limit: 10}
	if err := c.Add("p", image.InspectResponse{ID: "sha256:../other/x"}, func(io.Writer) error { return nil }); err == nil {
		t.Error("got no error, want the id refused")
	}
}

func TestSweep(t *testing.T) {
	c := &Cache{Dir: t.TempDir(), Limit: 10}
	check(t, add(c, "p", "kept"), add(c, "deleted", "gone"), os.WriteFile(filepath.Join(c.Dir, "p", ".half"), nil, 0o600))
	exists := func(id string) bool { return id == "p" }
	check(t, c.Sweep(exists, time.Now().Add(-time.Hour)))
	checkFiles(t, c, 3)
	check(t, c.Sweep(exists, time.Now().Add(time.Hour)))
	checkFiles(t, c, 2)
}

func TestImagesLeaveRoomForTheStore(t *testing.T) {
	c := &Cache{Dir: t.TempDir(), Limit: 10}
	if err := syscall.Mount("tmpfs", c.Dir, "tmpfs", 0, "size=100m"); err != nil {
		t.Skip("it needs a small file system:", err)
	}
	defer func() { check(t, syscall.Unmount(c.Dir, 0)) }()
	if err := add(c, "p", "small"); !strings.Contains(fmt.Sprint(err), "no room for the image") {
		t.Errorf("got %v, want the image refused", err)
	}
	checkFiles(t, c, 0)
}
