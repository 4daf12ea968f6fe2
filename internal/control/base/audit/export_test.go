package audit

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

func TestExportEscapesControlCharacters(t *testing.T) {
	var out strings.Builder
	s := storetest.Open(t)
	r := Recorder{Base: tasks.Base{Store: s, Log: slog.New(slog.DiscardHandler)}, Into: s, Export: &out}
	want := model.AuditEntry{Meta: model.Meta{ID: "entry"}, AttemptedUser: "ada\x7f\u009b\u202e\n"}
	if err := r.Record(t.Context(), want); err != nil {
		t.Fatal(err)
	}
	var got model.AuditEntry
	if err := json.Unmarshal([]byte(out.String()), &got); err != nil || got.AttemptedUser != want.AttemptedUser {
		t.Errorf("got the user %q and %v, want %q", got.AttemptedUser, err, want.AttemptedUser)
	}
	if !strings.Contains(out.String(), `ada\u007f\u009b\u202e\n`) || strings.Count(out.String(), "\n") != 1 {
		t.Errorf("got %q, want one line with escapes", out.String())
	}
}
