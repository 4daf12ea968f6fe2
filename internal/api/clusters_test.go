package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"
)

func issuesCredential(path string) bool {
	return strings.HasSuffix(path, "/credentials") || strings.HasSuffix(path, "/break_glass")
}

func TestCredentialsHaveTheCallersRole(t *testing.T) {
	s := newSociety()
	for _, caller := range strings.Fields(clusterUsers) {
		role := "viewer"
		if slices.Contains(strings.Fields(clusterOwners), caller) {
			role = "owner"
		} else if slices.Contains(strings.Fields(clusterWriters), caller) {
			role = "contributor"
		}
		s.send(caller, "POST /v1/clusters/cluster/credentials", "")
		if want := []string{"IssueCredential cluster " + caller + " " + role + " false"}; !slices.Equal(s.ops.list, want) {
			t.Errorf("got calls %q, want %q", s.ops.list, want)
		}
	}
}

func TestBreakGlass(t *testing.T) {
	const request = "POST /v1/clusters/cluster/break_glass"
	s := newSociety()
	for _, body := range []string{`{}`, `{"reason":""}`, `{"reason":"a","ttlSeconds":28801}`, `{"reason":"a","ttlSeconds":-1}`} {
		if status, text := s.send("cluster-owner", request, body); status != http.StatusBadRequest {
			t.Errorf("%s: got %d %s, want 400", body, status, text)
		}
	}
	s.send("cluster-owner", request, `{"reason":"outage"}`)
	if want := `credential c1 as owner until 1970-01-01T00:00:00Z, reason "outage"`; len(s.audit) != 1 || s.audit[0].Detail != want {
		t.Errorf("got audit entries %+v, want one with %s", s.audit, want)
	}
}

func TestOnlyOwnersGiveAPoolSettings(t *testing.T) {
	s := newSociety()
	for who, want := range map[string]int{"cluster-contributor": http.StatusForbidden, "cluster-owner": http.StatusCreated} {
		if status, text := s.send(who, "POST /v1/clusters/cluster/pools", `{"name":"db","settings":{"maxPods":"20"}}`); status != want {
			t.Errorf("%s: got %d %s, want %d", who, status, text, want)
		}
	}
}
