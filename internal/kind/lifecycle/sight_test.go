package lifecycle

import (
	"strings"
	"testing"
)

func TestRefusedCheckGetsItsOwnAdvice(t *testing.T) {
	for failure, refused := range map[string]bool{
		`Error from server (Forbidden): nodes is forbidden: User "kubernetes-admin" cannot list resource "nodes"`: true,
		"GET https://127.0.0.1:4646/v1/nodes: Permission denied":                                                  true,
		"curl: (22) The requested URL returned error: 403":                                                        true,
		"dial tcp 127.0.0.1:6443: connect: connection refused":                                                    false,
	} {
		if got := adviceAfter(failure); strings.Contains(got, "refuses Pleiad's credentials") != refused {
			t.Errorf("%s: got %q, want a refusal: %t", failure, got, refused)
		}
	}
}
