package call

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestQuietCallLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		node := NewConn(far)
		defer node.Close()
		go func() {
			for _, err := node.Receive(); err == nil; _, err = node.Receive() {
			}
		}()
		go func() {
			<-time.After(time.Hour + time.Second)        // on the bubble's clock
			_ = node.Send(Frame{End: &End{ExitCode: 3}}) // Run reports a failure
		}()
		if end, err := NewConn(near).Run(t.Context(), Request{}, nil, nil); err != nil || end.ExitCode != 3 {
			t.Errorf("got %+v, %v; want the exit code 3", end, err)
		}
	})
}

func TestSilentOrBrokenEndIsLost(t *testing.T) {
	for name, sent := range map[string]string{"silence": "", "no JSON": "hello\n", "a frame without end": strings.Repeat("x", maxFrame+1)} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			go func() { _, _ = io.Copy(io.Discard, far) }()
			go func() { _, _ = io.WriteString(far, sent) }()
			began := time.Now()
			if _, err := NewConn(near).Run(t.Context(), Request{}, nil, nil); !errors.Is(err, ErrLost) || time.Since(began) > maxSilence {
				t.Errorf("%s: got %v after %s, want the connection lost within %s", name, err, time.Since(began), maxSilence)
			}
		})
	}
}
