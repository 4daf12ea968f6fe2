package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func (*society) Begin(ctx context.Context, _ *model.AuditEntry) context.Context { return ctx }

func (s *society) Record(_ context.Context, e model.AuditEntry) error {
	s.audit = append(s.audit, e)
	return s.auditError
}

func TestNoAnswerWithoutAuditEntry(t *testing.T) {
	s := newSociety()
	s.auditError = errors.New("the disk is full")
	for _, row := range table {
		method, path, _ := strings.Cut(row.pattern, " ")
		status, text := s.send("system-administrator", method+" "+cmp.Or(row.path, path), row.body)
		if len(s.audit) == 0 || s.audit[0].Status >= http.StatusBadRequest {
			continue
		}
		var got model.Error
		if err := json.Unmarshal([]byte(text), &got); err != nil || status != http.StatusServiceUnavailable || got.Code != model.CodeStoreUnavailable {
			t.Errorf("%s: got %d %s, want nothing but StoreUnavailable", row.pattern, status, text)
		}
	}
}
