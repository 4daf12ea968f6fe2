package driverkit

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

func TestReadPartWithholdsTheEndOfABadPart(t *testing.T) {
	for content, good := range map[string]bool{"123": false, "1234": true, "12345": false} {
		r := ReadPart("disk", hypervisor.Part{Reader: iotest.OneByteReader(strings.NewReader(content)), Size: 4})
		// Like an HTTP client, read no more than the declared size.
		n, _ := io.ReadFull(r, make([]byte, 4))
		if (n == 4) != good || (r.Err() == nil) != good {
			t.Errorf("%q: got %d bytes and error %v, want all bytes only if there are exactly 4", content, n, r.Err())
		}
	}
}

func TestPinKeepsTheFirstCertificate(t *testing.T) {
	var pin Pin
	for _, raw := range []string{"first", "second", "first"} {
		if err := pin.Check("certificate", []byte(raw)); (err == nil) != (raw == "first") {
			t.Errorf("%s certificate: got error %v, want only the first one accepted", raw, err)
		}
	}
}

func TestCallBlamesTheHostForItsOwnDeadline(t *testing.T) {
	hang := func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
	err := Host{Name: "h"}.Call(t.Context(), "answer", time.Nanosecond, hang, nil)
	if !errors.Is(err, model.ErrorOf(model.CodeHostUnreachable)) {
		t.Errorf("got error %v, want code %s", err, model.CodeHostUnreachable)
	}
}
