package imagecmd

import (
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/nodeimage"
)

func TestBuildView(t *testing.T) {
	v := &buildView{started: map[string]time.Time{}}
	v.show(nodeimage.Event{Step: "base", State: nodeimage.Started})
	v.show(nodeimage.Event{Step: "base", State: nodeimage.Cached, Elapsed: time.Minute, Size: 1 << 20})
	v.show(nodeimage.Event{Step: "node", State: nodeimage.Started})
	v.show(nodeimage.Event{Step: "node", State: nodeimage.Done, Elapsed: 2500 * time.Millisecond, Size: 3 << 30})
	got := strings.Join(v.render(time.Now(), 0), "\n")
	if want := " ✔ base  cached  1.0 MiB\n ✔ node    2.5s  3.0 GiB"; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
