package model

import (
	"testing"
	"time"

	"github.com/google/uuid"
)

func TestMayHaveForgotten(t *testing.T) {
	id := uuid.Must(uuid.NewV7())
	made := time.Unix(id.Time().UnixTime())
	for restored, want := range map[time.Duration]bool{24 * time.Hour: true, 0: true, -clockSkew + time.Minute: true, -clockSkew - time.Minute: false} {
		r := Restore{Time: made.Add(restored).UnixMilli()}
		if r.MayHaveForgotten(id.String()) != want {
			t.Errorf("restored %s after it was made: want %t", restored, want)
		}
	}
	for _, other := range []string{"", "lost", uuid.NewString()} {
		if !(&Restore{}).MayHaveForgotten(other) {
			t.Errorf("MayHaveForgotten(%q) = false, want true because the id has no time", other)
		}
	}
}
