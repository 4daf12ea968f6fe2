package vocabulary

import (
	"slices"
	"strings"
	"testing"
)

func TestNormalize(t *testing.T) {
	for phrase, want := range map[string]string{
		"Node-Pools": "node pool", "policies": "policy", "addresses": "address", "status": "status", "k8s": "k8s", "postgres": "postgres",
		"describe_db_instances": "describe db instance", "": "",
	} {
		if got := Normalize(phrase); got != want {
			t.Errorf("%q: got %q, want %q", phrase, got, want)
		}
	}
}

func TestMeaningsHaveTheLikeliestFirst(t *testing.T) {
	if got, want := Meanings(Nouns, "Instances"), []string{"vm", "cluster"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestType(t *testing.T) {
	for _, test := range []struct{ name, known, want string }{
		{"postgres", "KUBERNETES POSTGRESQL", "POSTGRESQL"},
		{"K8s", "KUBERNETES POSTGRESQL", "KUBERNETES"},
		{"docker-swarm", "SWARM", "SWARM"},
		{"valkey", "REDIS", "REDIS"},
		{"redis", "VALKEY REDIS", "REDIS"},
		{"my-cache", "MY_CACHE", "MY_CACHE"},
		{"jobs", "JOB", ""},
		{"redis", "POSTGRESQL", ""},
	} {
		if got, found := Type(test.name, strings.Fields(test.known)); got != test.want || found != (test.want != "") {
			t.Errorf("%s among %s: got %q and %t, want %q", test.name, test.known, got, found, test.want)
		}
	}
}

func TestEachWordHasOneLine(t *testing.T) {
	for _, class := range []Class{Nouns, Verbs, Fillers, Flags, Types, Topics} {
		seen := map[string]bool{}
		for _, e := range Entries(class) {
			if seen[e.Word] {
				t.Errorf("the %s have two lines for %q, want one", class, e.Word)
			}
			seen[e.Word] = true
		}
		if len(seen) == 0 {
			t.Errorf("got no %s, want some", class)
		}
	}
}
