package server

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestKubeconfigByGet(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	get := "GET /v1/clusters/" + s.cluster + "/kubeconfig"
	s.gets(get, "^404.*ClusterNotFound")
	s.admin.does("access grant bob viewer project/web", "")
	s.gets(get, "^403.*another site", "Sec-Fetch-Site", "cross-site")
	s.gets(get, `(?s)^200.*current-context: kubernetes-admin@demo.*refresh-token: pleiad_`)
	s.gets("GET /v1/clusters/"+s.cluster+"/access/key.pem", "^404.*has no file")
	s.admin.does("-o json audit list --user bob --operation getKubeconfig", `(?s)ClusterNotFound.*as viewer until .*renewed with token`)
}

func TestKubeconfigByGetOutlastsTheLimitOnTokens(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.admin.does("access grant bob viewer project/web", "")
	for err := error(nil); err == nil; {
		_, err = s.controller.Accounts.Auth.IssueToken(s.ctx, model.Caller{Subject: "admin"}, model.TokenCreateSpec{Subject: "bob"})
	}
	s.gets("GET /v1/clusters/"+s.cluster+"/kubeconfig", `(?s)^200.* token: eyJ`)
}
