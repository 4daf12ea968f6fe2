package nodeimage

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

// FuzzRecipe checks that every release of a valid recipe can be resolved and that its
// names are safe in paths and arguments.
func FuzzRecipe(f *testing.F) {
	sub, err := fs.Sub(embedded, "kubernetes")
	if err != nil {
		f.Fatal(err)
	}
	whole, err := fs.ReadFile(sub, "versions.yaml")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(whole)
	for _, change := range []*strings.Replacer{
		strings.NewReplacer("format: 1", "format: 2"), strings.NewReplacer("name: etcd", "name: ../etcd"),
		strings.NewReplacer("registry:", "registry: -x #"), strings.NewReplacer("${version}", "${nothing}"),
		strings.NewReplacer("usr/bin/", "../../usr/bin/"), strings.NewReplacer("releases:", "releases: []\nx:"),
	} {
		f.Add([]byte(change.Replace(string(whole))))
	}
	f.Add([]byte("format: 1\nbase: {suite: trixie, packages: [dash]}\nregistry: r\nreleases: [{version: v1.2.3}]\n"))
	f.Add([]byte("format: 1\ncomponents: [{name: a, version: v1.2.3, module: flannel-cni, binaries: [{name: b, package: c, node: d}]}]"))
	f.Fuzz(func(t *testing.T, text []byte) {
		files := fstest.MapFS{"versions.yaml": {Data: text}}
		for _, module := range []string{"flannel-cni", "etcd"} {
			files["modules/"+module+"/module.mod"] = &fstest.MapFile{Data: []byte("module m\nrequire go.etcd.io/etcd/v3 v3.7.0\n")}
		}
		r, err := loadRecipe(files, nil)
		if err != nil {
			if !strings.HasPrefix(err.Error(), "versions.yaml: ") {
				t.Errorf("error %q does not start with the file name", err)
			}
			return
		}
		for _, version := range append(r.versions(), "") {
			rel, err := r.release(version)
			if err != nil || (version != "" && rel.version != version) {
				t.Fatalf("version %q: got %+v, %v", version, rel, err)
			}
			for name, reference := range rel.references() {
				if strings.ContainsAny(reference, " \n") || strings.HasPrefix(reference, "-") {
					t.Errorf("image %s: unsafe reference %q", name, reference)
				}
			}
			for _, c := range rel.components {
				for _, b := range c.Binaries {
					if b.Node != "" && !fs.ValidPath(b.Node) {
						t.Errorf("binary %s: unsafe path %q", b.Name, b.Node)
					}
				}
			}
		}
	})
}
