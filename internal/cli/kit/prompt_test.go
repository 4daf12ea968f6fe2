package kit

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestSilentPipe checks that the CLI does not wait forever for an answer from a pipe.
func TestSilentPipe(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	defer func() { _ = w.Close() }()
	p := &Prompter{in: r, Out: io.Discard, answerTimeout: time.Millisecond}
	for range 2 {
		if answer, err := p.ReadLine("Name: "); !errors.Is(err, ErrNoAnswer) {
			t.Errorf("got answer %q and error %v, want no answer", answer, err)
		}
	}
}

// A piped secret may be empty, and is not subject to the timeout for answers.
func TestPipedSecret(t *testing.T) {
	for _, want := range []string{"hunter2", ""} {
		stdin, err := os.Open(writeFile(t, filepath.Join(t.TempDir(), "stdin"), want+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = stdin.Close() }()
		p := &Prompter{in: stdin, Out: io.Discard, Interactive: true, answerTimeout: 0}
		if got, err := p.ReadSecret("", "password-file", "Password"); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
