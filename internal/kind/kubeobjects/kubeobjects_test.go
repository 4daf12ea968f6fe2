package kubeobjects

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/nacl/secretbox"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

func TestPodsThatShareAVolumeAreOneGroup(t *testing.T) {
	s := NewSurvey()
	pod := func(name, phase, annotations string, claims ...string) string {
		var volumes []string
		for _, c := range claims {
			volumes = append(volumes, `{"persistentVolumeClaim": {"claimName": "`+c+`"}}`)
		}
		return fmt.Sprintf(`{"kind": "Pod", "metadata": {"namespace": "n", "name": %q, "annotations": {%s}}, "spec": {"volumes": [%s]}, "status": {"phase": %q}}`,
			name, annotations, strings.Join(volumes, ","), phase)
	}

	for _, line := range []string{
		`{"kind": "PersistentVolume", "metadata": {"name": "pv"}, "spec": {"csi": {"driver": "csi.pleiad.io", "volumeHandle": "disk"}}}`,
		`{"kind": "PersistentVolumeClaim", "metadata": {"namespace": "n", "name": "a", "annotations": {"backup.pleiad.io/skip": "yes"}}, "spec": {"volumeName": "pv"}}`,
		pod("one", "Running", `"backup.pleiad.io/before": "sync; date"`, "a", "b"),
		pod("two", "Running", `"backup.pleiad.io/after": "[\"rm\", \"x\"]", "backup.pleiad.io/container": "c"`, "b", "c"),
		pod("waiting", "Pending", `"backup.pleiad.io/before": "sync"`, "d"),
		pod("ended", "Succeeded", "", "a"),
	} {
		if err := s.Add([]byte(line)); err != nil {
			t.Fatal(err)
		}
	}

	if claim, found := s.ClaimOf("disk"); !found || claim.Name != "n/a" || !claim.Skip || len(s.Users([]string{"n/a"})) != 1 {
		t.Errorf("got %+v with the users %v, want n/a, skipped, with one user", claim, s.Users([]string{"n/a"}))
	}

	got := fmt.Sprint(s.Groups([]string{"n/a", "n/b", "n/c", "n/d"}))
	want := "[{[n/d] [] []} {[n/c n/a n/b] [{n/one [exec --quiet --namespace=n --container= one -- sh -c sync; date]}] " +
		"[{n/two [exec --quiet --namespace=n --container=c two -- rm x]}]}]"
	if got != want {
		t.Errorf("got the groups\n%s\nwant\n%s", got, want)
	}
}

func stored(t *testing.T, apiVersion, kind string, object interface{ Marshal() ([]byte, error) }) []byte {
	raw, err1 := object.Marshal()
	value, err2 := (&runtime.Unknown{TypeMeta: runtime.TypeMeta{APIVersion: apiVersion, Kind: kind}, Raw: raw}).Marshal()
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	return append([]byte(protobufPrefix), value...)
}

func TestANamespaceIsExtractedAsACopy(t *testing.T) {
	e := &Extract{From: "shop", To: "trial", Copy: true, SecretsKeys: [][32]byte{{2}, {1}}}
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Name: name, Namespace: "shop", UID: "old"}
	}
	owned := func(name string) metav1.ObjectMeta {
		m := meta(name)
		m.OwnerReferences = []metav1.OwnerReference{{Name: "owner", Controller: new(true)}}
		return m
	}

	var nonce [24]byte
	secret := stored(t, "v1", "Secret", &corev1.Secret{ObjectMeta: owned("pin"), Data: map[string][]byte{"pin": []byte("4711")}})
	done := batchv1.JobStatus{Conditions: []batchv1.JobCondition{{Type: batchv1.JobComplete, Status: corev1.ConditionTrue}}}
	service := corev1.ServiceSpec{ClusterIP: "10.0.0.1", Ports: []corev1.ServicePort{{Port: 80, NodePort: 30080}}}

	values := map[string][]byte{
		"namespaces/shop":          stored(t, "v1", "Namespace", &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop"}}),
		"secrets/shop/pin":         secretbox.Seal(append([]byte(encryptedPrefix), nonce[:]...), secret, &nonce, &e.SecretsKeys[1]),
		"secrets/shop/foreign":     []byte(encryptedPrefix + strings.Repeat("x", 60)),
		"secrets/other/pin":        secret,
		"services/specs/shop/web":  stored(t, "v1", "Service", &corev1.Service{ObjectMeta: meta("web"), Spec: service}),
		"pods/shop/web-1":          stored(t, "v1", "Pod", &corev1.Pod{ObjectMeta: owned("web-1")}),
		"jobs/shop/migration":      stored(t, "batch/v1", "Job", &batchv1.Job{ObjectMeta: meta("migration"), Status: done}),
		"leases/shop/leader":       stored(t, "coordination.k8s.io/v1", "Lease", &corev1.Pod{}),
		"claims/shop/gpu":          stored(t, "resource.k8s.io/v1", "ResourceClaim", &corev1.Pod{}),
		"example.com/carts/shop/a": []byte(`{"apiVersion": "example.com/v1", "kind": "Cart", "metadata": {"name": "a", "namespace": "shop"}, "id": 9007199254740993}`),
		"example.com/shop/global":  []byte(`{"apiVersion": "example.com/v1", "kind": "Shop", "metadata": {"name": "global"}}`),
		"rolebindings/shop/b": stored(t, "rbac.authorization.k8s.io/v1", "RoleBinding",
			&rbacv1.RoleBinding{ObjectMeta: meta("b"), Subjects: []rbacv1.Subject{{Name: "s", Namespace: "shop"}}}),
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if err := e.Add(key, values[key]); err != nil {
			t.Fatal(err)
		}
	}

	var kinds []string
	for _, o := range e.Objects() {
		kinds = append(kinds, o.text("kind"))
	}
	if want := []string{"Namespace", "Secret", "Service", "Cart", "RoleBinding"}; !slices.Equal(kinds, want) || len(e.Skipped) != 2 {
		t.Errorf("got %v and skipped %q, want %v and two skipped", kinds, e.Skipped, want)
	}

	list, err := List(e.Objects())
	for text, want := range map[string]bool{"NDcxMQ==": true, "9007199254740993": true, "shop": false, "old": false, "owner": false, "30080": false, "10.0.0.1": false} {
		if err != nil || strings.Contains(string(list), text) != want {
			t.Errorf("got %s and %v, want it to have %q: %v", list, err, text, want)
		}
	}
}
