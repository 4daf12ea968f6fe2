package kindrecipe

import (
	"fmt"
	"testing"
)

const twoSuites = "suite: trixie\npackages: [new]\notherSuites: [{suite: bookworm, version: v0.9.0, packages: [old]}]"

func TestChooseSuite(t *testing.T) {
	for _, tt := range []struct {
		recipe string
		flags  Changes
		want   string
	}{
		{"packages: [any]", Changes{}, "bookworm v1.0.0 any implied"},
		{"packages: [any]", Changes{Suite: "bookworm"}, "bookworm v1.0.0 any"},
		{"packages: [any]", Changes{Suite: " Trixie"}, "trixie v1.0.0 any"},
		{twoSuites, Changes{}, "trixie v1.0.0 new"},
		{twoSuites, Changes{Version: "v1.0.0"}, "trixie v1.0.0 new"},
		{twoSuites, Changes{Suite: "bookworm"}, "bookworm v0.9.0 old"},
		{twoSuites, Changes{Version: "v0.9.0"}, "bookworm v0.9.0 old"},
		{twoSuites, Changes{Version: "v0.9.0", Packages: []string{"more"}}, "bookworm v0.9.0 old more"},
		{"packages: [any]\notherSuites: [{suite: trixie, version: v2.0.0}]", Changes{Suite: "trixie"}, "trixie v2.0.0 any"},
		{"packages: [any]\notherSuites: [{suite: trixie, packages: []}]", Changes{Suite: "trixie"}, "trixie v1.0.0"},
	} {
		r, err := Load(makeFolder(tt.recipe))
		if err == nil {
			err = r.Apply(tt.flags)
		}
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprint(r.Suite, " ", r.Version)
		for _, p := range r.Packages {
			got += " " + p.Name
		}
		if r.SuiteImplied {
			got += " implied"
		}
		if got != tt.want {
			t.Errorf("%q with %+v: got %q, want %q", tt.recipe, tt.flags, got, tt.want)
		}
	}
}

func TestBadSuites(t *testing.T) {
	for text, want := range map[string]string{
		"otherSuites:\n- suite: bookworm":                                                 "3: otherSuites.0: name a suite that the recipe does not have yet",
		"otherSuites:\n- version: v2.0.0":                                                 "3: otherSuites.0: name a suite",
		"otherSuites:\n- suite: sid":                                                      "3: otherSuites.0.suite: must be bookworm or trixie",
		"otherSuites:\n- suite: trixie\n  version: two":                                   "4: otherSuites.0.version: got",
		"otherSuites:\n- suite: trixie\n  packages: [-y]":                                 "4: otherSuites.0.packages.0: got",
		"versionFrom: db\npackages: [db]\notherSuites: [{suite: trixie, packages: [d2]}]": `2: versionFrom: "db" is not in otherSuites.0.packages`,
	} {
		_, err := Load(makeFolder(text))
		wantError(t, err, "recipe.yaml:"+want)
	}
	for want, flags := range map[string]Changes{
		`--suite: "sid" is not one of bookworm, trixie`:       {Suite: "sid"},
		`unknown version "v3.0.0", available: v1.0.0, v0.9.0`: {Version: "v3.0.0"},
		`unknown version "v0.9.0", available: v1.0.0;`:        {Version: "v0.9.0", Suite: "trixie"},
	} {
		r, err := Load(makeFolder(twoSuites))
		if err != nil {
			t.Fatal(err)
		}
		wantError(t, r.Apply(flags), want)
	}
}

func TestVersionFromNumberedPackages(t *testing.T) {
	r := Recipe{VersionFrom: "db-*"}
	for name, want := range map[string]bool{"db-17": true, "db-18": true, "db-": false, "db-18-vector": false, "db-common": false, "17": false} {
		if got := r.GivesVersion(Package{Name: name}); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}
