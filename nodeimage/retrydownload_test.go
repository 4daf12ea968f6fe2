package nodeimage

import (
	"errors"
	"testing"
	"testing/synctest"
)

func TestOnlyInterruptedDownloadsAreRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for cause, want := range map[string]int{"net/http: TLS handshake timeout": 4, "checksum mismatch": 1} {
			got := 0
			if err := retryDownload(t.Context(), func() error { got++; return errors.New(cause) }); err == nil || got != want {
				t.Errorf("%s: got %d attempts and %v, want %d and the error", cause, got, err, want)
			}
		}
	})
}
