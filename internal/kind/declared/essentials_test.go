package declared

import (
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
)

func TestNodePutsBackWhatItMisses(t *testing.T) {
	w := newDataWorld(t, 3)
	expect := func(status, message string) {
		t.Helper()
		if got := model.ConditionOf(w.Last.Conditions, lifecycle.ConditionSystem); got.Status != status || !strings.HasSuffix(got.Message, message) {
			t.Fatalf("got %+v, want %s with %q", got, status, message)
		}
	}
	w.misses[1] = "the token\nb\nc\nd\ne\nf\ng"
	w.after(30*time.Second, "essentials 1")
	expect("False", "missing: the token, b, c, d, e and 2 more")
	w.after(time.Minute, "essentials 1", "essentials 1") // it was deleted again

	clear(w.misses)
	w.after(20*time.Minute, "essentials 1", "essentials 1")
	expect("True", "")
}

func TestMissingAndPutBackNeedEachOther(t *testing.T) {
	for line, want := range map[string]string{"missing: list": "add missing", "putBack: create": "add putBack"} {
		_, err := Load(map[string]string{"kind.yaml": strings.Replace(database["kind.yaml"], line, "", 1)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("without %q: got %v, want %q", line, err, want)
		}
	}
}
