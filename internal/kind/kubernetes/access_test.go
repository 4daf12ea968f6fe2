package kubernetes

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// older returns a cluster from a version of Pleiad that did not harden clusters.
func older(t *testing.T) *world {
	t.Helper()
	w := newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: 2})
	w.View.Cluster.Hardened, w.View.Cluster.Benchmark = false, ""
	for _, n := range w.View.Nodes {
		n.VM.Hardened, n.VM.Benchmark = false, ""
	}
	if err := w.RunAll(); err != nil {
		t.Fatal(err)
	}
	return w
}

func TestAccess(t *testing.T) {
	token := func(role string, lifetime time.Duration) kind.Access {
		return kind.Access{CA: secretCA, Name: "corp:ada", Groups: []string{role, `corp\owners`}, Lifetime: lifetime,
			SigningKey: secretUserTokens, Issuer: "https://pleiad.local/clusters/cluster-id"}
	}
	current := settled(t, 0)
	for name, c := range map[string]struct {
		w    *world
		user model.ClusterUser
		left time.Duration // of the user's access token
		want kind.Access
	}{
		"lasting token":  {current, model.ClusterUser{Role: model.RoleOwner}, time.Hour, token("owners", 5*time.Minute)},
		"session":        {current, model.ClusterUser{Role: model.RoleContributor}, 2 * time.Minute, token("contributors", 2*time.Minute)},
		"nearly expired": {current, model.ClusterUser{Role: model.RoleViewer}, time.Second, token("viewers", time.Minute)},
		"older cluster": {older(t), model.ClusterUser{Role: model.RoleViewer}, time.Hour,
			kind.Access{CA: secretCA, Name: "pleiad:corp:ada", Groups: []string{"pleiad:viewers", `pleiad:corp\owners`}, Lifetime: 5 * time.Minute}},
		"break-glass": {current, model.ClusterUser{Role: model.RoleOwner, BreakGlass: &model.BreakGlassSpec{}}, time.Hour,
			kind.Access{CA: secretCA, Name: "break-glass:corp:ada", Groups: []string{"system:masters"}, Lifetime: 5 * time.Minute}},
	} {
		c.user.Caller = model.Caller{Subject: "corp:ada", Groups: []string{`corp\owners`}, Expires: time.UnixMilli(c.w.View.Now).Add(c.left)}
		if got, err := (Kind{}).Access(c.w.View, c.user); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, c.want)
		}
	}
}

// While any API server cannot read tokens and encrypted secrets, there must be none.
func TestHardening(t *testing.T) {
	w := older(t)
	check := func(when string, wantKeys int, want bool) {
		t.Helper()
		if err := w.RunAll(); err != nil || !w.Last.Ready {
			t.Fatalf("%s: got %v, %v; want a ready cluster", when, w.Describe(w.Last), err)
		}
		keys := 0
		for _, n := range w.View.Nodes {
			given := files(t, &n)
			if !bytes.Contains(given[initConfigFile].Content, []byte(encryptionFile)) {
				continue
			}
			keys++
			config := given[encryptionFile].Content
			if got := bytes.Index(config, []byte("secretbox")) < bytes.Index(config, []byte("identity")); got != want {
				t.Errorf("%s: %s encrypts: got %t, want %t", when, n.VM.Name, got, want)
			}
		}
		if keys != wantKeys {
			t.Errorf("%s: got %d API servers with the key, want %d", when, keys, wantKeys)
		}
		if a, _ := (Kind{}).Access(w.View, model.ClusterUser{}); (a.SigningKey != "") != want {
			t.Errorf("%s: got %+v, want a token: %t", when, a, want)
		}
		w.View.Cluster.Conditions = slices.Clone(w.Last.Conditions)
		if got := model.ConditionOf(w.Last.Conditions, conditionHardened); (got.Status == "True") != want {
			t.Errorf("%s: got condition %+v, want %t", when, got, want)
		}
	}
	w.Resize("", 3)
	check("after a resize", 0, false)
	w.View.Cluster.Hardened = true
	if d := w.Decide(); len(d.Apply) > 0 {
		t.Errorf("got %v, want no new plans for running nodes", w.Describe(d))
	}
	w.Replace(w.Node("demo-master-0"))
	check("with one new node", 1, false)
	w.ChangeImage("v9.8.8")
	check("with only new nodes", 3, true)
}
