package installer

import (
	"net/http"

	"github.com/pleiad/pleiad/internal/rules/addon"
)

func testMishaps(s *shop) {
	s.install()
	record := inventoryRef(s.name)
	before := s.read(s.deployment) + s.read(record)
	s.install()
	if after := s.read(s.deployment) + s.read(record); after != before {
		s.t.Errorf("got %s after a second run, want %s", after, before)
	}

	s.delete(s.deployment)
	first := s.mend(s.deployment.String() + " is missing")
	s.delete(s.deployment)
	if second := s.mend(s.deployment.String() + " is missing"); second == first {
		s.t.Errorf("got drift %q for two mishaps, want them to differ", first)
	}
	for _, c := range []struct {
		object ref
		patch  string
		field  []any
	}{
		{s.deployment, `spec: {template: {spec: {containers: [{name: web, image: other}]}}}`, []any{"spec", "template"}},
		{s.deployment, `spec: {replicas: 0}`, []any{"spec", "replicas"}},
		{s.deployment, `metadata: {labels: null}`, []any{"metadata", "labels"}},
		{s.secret, `data: {key: Yg==}`, []any{"data"}},
		{s.secret, `data: null`, []any{"data"}},
		{s.namespace, `metadata: {labels: {trusted: "no"}}`, []any{"metadata", "labels"}},
		{s.service, `spec: {ports: [{$patch: replace}, {name: http, port: 81}]}`, []any{"spec", "ports"}},
		{record, `data: {inventory: damaged}`, []any{"metadata", "labels"}},
	} {
		want := s.read(c.object, c.field...)
		s.patch(c.object, c.patch)
		s.mend(c.object.String() + " has been changed")
		s.expect(want, c.object, c.field...)
	}
	s.delete(record)
	s.mend(record.String() + " is missing")
	s.delete(record)
	s.disable()
	s.expect("missing", s.deployment)
}

func testUsersFields(s *shop) {
	s.install()
	s.scale(s.deployment, 5)
	s.patch(s.deployment, `spec: {template: {spec: {nodeSelector: {a: b}, containers: [{name: web, resources: {requests: {cpu: 1}}}]}}}`)
	s.patch(s.class, `metadata: {annotations: {`+isDefault+`: null}}`)
	s.request(http.MethodPatch, s.path(s.deployment)+"/status", "application/merge-patch+json", `status: {replicas: 5}`)
	spec := s.read(s.deployment, "spec")
	if got := s.status().Drift; got != "" {
		s.t.Errorf("got drift %q, want none", got)
	}
	for refresh := range int64(2) {
		s.run(addon.Request{Name: s.name, Facts: &s.facts, Refresh: refresh + 1})
		s.expect(spec, s.deployment, "spec")
		s.expect("null", s.class, "metadata", "annotations", isDefault)
	}
	s.facts.Values["replicas"] = 3
	s.install()
	s.expect("3", s.deployment, "spec", "replicas")
}

func testFixedReplicas(s *shop) {
	s.facts.Values["fixed"] = "true"
	s.install()
	s.scale(s.deployment, 5)
	s.mend(s.deployment.String() + " has been changed")
	s.expect("2", s.deployment, "spec", "replicas")
}

func testUsersDefaultClass(s *shop) {
	s.install()
	s.expect(`"true"`, s.class, "metadata", "annotations", isDefault)
	s.disable()
	s.create(`{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: a/b, metadata: {name: mine, annotations: {` + isDefault + `: "true"}}}`)
	s.install()
	s.expect(`"false"`, s.class, "metadata", "annotations", isDefault)
	s.delete(ref{s.class.APIVersion, s.class.Kind, "", "mine"})
}
