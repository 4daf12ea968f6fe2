package kit

import (
	"errors"
	"testing"

	"github.com/pleiad/pleiad/internal/testutil/ttytest"
)

func TestJSONForAPersonAsksBeforeAnyDeletion(t *testing.T) {
	terminal := ttytest.With(t, "n")
	p := &Prompter{in: terminal, Out: terminal, stdout: terminal, structured: true}
	if err := p.confirmDeletion("delete disk data"); !errors.Is(err, ErrCancelled) {
		t.Errorf("got %v, want the answer no", err)
	}
}
