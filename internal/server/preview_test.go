package server

import (
	"strings"
	"testing"
)

// Programs rely on the status with which a preview refuses a cluster type that is not enabled.
func TestPreviewIsIncompleteOnlyOnRequest(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.admin.does("access grant bob contributor project/web", "")
	s.admin.does("deployment disable-cluster-type -k KUBERNETES", "")
	project := strings.Fields(s.admin.does("-n project list", ""))[0]
	route, spec := "POST /v1/projects/"+project+"/cluster-previews", ` {"name":"demo","type":"KUBERNETES"}`

	s.gets(route+spec, `^404 .*"code":"ClusterTypeNotConfigured"`)
	s.gets(route+"?incomplete=true"+spec, `^200 .*"shortages":.*ClusterTypeNotConfigured.*NameTaken`)
	s.admin.cannot("cluster create -n demo -k KUBERNETES -c 1 --dry-run", `(?s)ClusterTypeNotConfigured.*NameTaken`)
}
