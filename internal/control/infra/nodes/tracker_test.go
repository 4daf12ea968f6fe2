package nodes

import "testing"

func TestSilence(t *testing.T) {
	n := NewTracker(1000)
	if got := n.Silent("a", 900); got != 0 {
		t.Errorf("clock set back: got %d ms of silence, want 0", got)
	}
	if got := n.Silent("a", 1500); got != 500 {
		t.Errorf("unknown node: got %d ms of silence, want 500", got)
	}
	n.Heard("a", 1400)
	if got := n.Silent("a", 1500); got != 100 {
		t.Errorf("after Heard: got %d ms of silence, want 100", got)
	}
	n.forget("a")
	if got := n.Silent("a", 1500); got != 500 {
		t.Errorf("after forget: got %d ms of silence, want 500", got)
	}
}
