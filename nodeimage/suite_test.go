package nodeimage

import (
	"strings"
	"testing"
)

func TestShippedKindsAreBasedOnDebian13(t *testing.T) {
	for _, kind := range Kinds {
		r, _, err := findRecipe(kind)
		if err != nil {
			t.Fatal(err)
		}
		if suppliedByOperators := kind == "MESOS"; r.Base.Suite != "trixie" && !suppliedByOperators {
			t.Errorf("%s: got the suite %s, want trixie", kind, r.Base.Suite)
		}
	}
}

func TestKubernetesOnDebian12(t *testing.T) {
	for _, tt := range []struct{ flag, recipe, want string }{
		{"bookworm", "", "bookworm"},
		{"", "suite: bookworm", "bookworm"},
		{"trixie", "suite: bookworm", "trixie"},
	} {
		rel, err := chooseKubernetes(t, Options{Suite: tt.flag}, tt.recipe)
		if err != nil {
			t.Fatal(err)
		}
		if got := rel.manifest(Kubernetes, "amd64").Components["debian"]; got != tt.want {
			t.Errorf("%+v: got the suite %s", tt, got)
		}
	}
}

// Scripts name this version to build an image, and to register a template.
func TestSwarmOfDebian12StaysAvailable(t *testing.T) {
	const version = "v20.10.24"
	r, _, err := findRecipe(Swarm)
	if err != nil {
		t.Fatal(err)
	}
	rel, err := r.chooseRelease(Options{Version: version}, "amd64")
	if err != nil {
		t.Fatal(err)
	}
	if got := rel.manifest(Swarm, "amd64").Components; got["debian"] != "bookworm" || got["docker.io"] != "20.10.24" {
		t.Errorf("got the components %v, want Docker 20.10.24 on bookworm", got)
	}
	if m, err := Manifest(Swarm, version); err != nil || m.Version != version || m.Components["docker.io"] != "20.10.24" {
		t.Errorf("got a template of %s with %v and error %v, want Docker 20.10.24", m.Version, m.Components, err)
	}
}

func TestRecipeWithoutSuiteIsWarned(t *testing.T) {
	for recipe, want := range map[string]bool{"version: v1.0.0": true, "version: v1.0.0\nsuite: bookworm": false} {
		r, _, err := findRecipe(writeFolder(t, map[string]string{"recipe.yaml": recipe}))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(r.folder.suiteWarnings(), ""); strings.Contains(got, `add "suite: trixie"`) != want {
			t.Errorf("%q: got the warnings %q, want one: %t", recipe, got, want)
		}
	}
}
