package failover

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestTry(t *testing.T) {
	for _, c := range []struct{ replicas, wantError, wantFirst string }{
		{"good down", "<nil>", "good"},
		{"down good", "<nil>", "good"},
		{"down refuses good", "refuses", "refuses"},
		{"down gone", "down\ngone", "down"},
		{"down breaks good", "down\nbreaks", "breaks"},
		{"hangs good", "hangs", "good"},
	} {
		t.Run(c.replicas, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var order Order[string]
			replicas := strings.Fields(c.replicas)
			err := order.Try(ctx, replicas, func(name string) (Outcome, error) {
				switch name {
				case "good":
					return Answered, nil
				case "refuses":
					return Answered, errors.New(name)
				case "breaks":
					return Abandoned, errors.New(name)
				case "hangs":
					cancel()
				}
				return Failed, errors.New(name)
			})
			if first := order.Of(replicas)[0]; fmt.Sprint(err) != c.wantError || first != c.wantFirst {
				t.Errorf("got error %q and %s first, want %q and %s", err, first, c.wantError, c.wantFirst)
			}
		})
	}
}

func TestReplicasChange(t *testing.T) {
	var order Order[string]
	order.Prefer("b")
	for replicas, want := range map[string]string{"a b c": "b c a", "a c": "a c"} {
		if got := strings.Join(order.Of(strings.Fields(replicas)), " "); got != want {
			t.Errorf("got the order %s, want %s", got, want)
		}
	}
	if err := order.Try(t.Context(), nil, nil); err == nil {
		t.Error("got no error without replicas, want one")
	}
}
