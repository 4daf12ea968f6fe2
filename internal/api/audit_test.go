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

func TestAuditHasChangesButNoSecrets(t *testing.T) {
	const egress = `"passwords":{"ci@r.example":"hunter2","u:hunter2@h":"x"},
		"egress":{"trustBundle":"hunter2","ntpServers":["u:hunter2@h"],"dnsHosts":{"a.b":["u:hunter2@h"]},"proxy":{"httpProxy":"http://u:hunter2@p","httpsProxy":"u:hunter2","noProxy":["u:hunter2@h"]},
		"registryMirrors":[{"registry":"docker.io","endpoints":["https://mirror.example","https://m/?token=hunter2","http://m:1:u:hunter2"]}]}`
	s := newSociety()
	for _, c := range []struct{ request, body, want string }{
		{"PATCH /v1/clusters/cluster", `{` + egress + `}`, "https://mirror.example"},
		{"PATCH /v1/clusters/cluster", `{"egress":{"registryMirrors":[]}}`, `"registryMirrors":[]`},
		{"POST /v1/projects/project/clusters", `{"name":"a","type":"KUBERNETES",` + egress + `}`, `"trustBundle":"sha256:f52fbd32`},
		{"PATCH /v1/deployments/deployment", `{"separateTenants":false,"prometheusUrl":"https://u:hunter2@p",` + egress + `}`, `"separateTenants":false`},
		{"PATCH /v1/deployments/deployment", `{` + egress + `}`, `"passwords":{"ci@r.example":"(omitted)"}`},
		{"PATCH /v1/hosts/host", `{"tenantId":"","password":"hunter2","metadata":{"key":"hunter2"}}`, `"tenantId":"","credentialsChanged":true`},
		{"PUT /v1/projects/project/quota", `{"vm":{"limit":7}}`, `"limit":7`},
		{"PATCH /v1/resource-tickets/resource-ticket", `{"limits":[{"key":"vm","value":7,"unit":"COUNT"}]}`, `"value":7`},
		{"POST /v1/clusters/cluster/add-ons", `{"values":{"a":{"addresses":"64","key":"hunter2"}}}`, `"addresses":"64","key":"(omitted)"`},
	} {
		s.send("system-administrator", c.request, c.body)
		if got := s.audit[0].Detail; !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got the detail %s, want %s and no secret", c.request, got, c.want)
		}
	}
}
