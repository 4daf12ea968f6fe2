package nodeimage

import (
	"io/fs"
	"maps"
	"strings"
	"testing"
	"testing/fstest"
)

// kubernetesFiles returns a copy of the embedded recipe that a test may change.
func kubernetesFiles(t *testing.T) fstest.MapFS {
	t.Helper()
	files := fstest.MapFS{}
	sub, err := fs.Sub(embedded, "kubernetes")
	if err != nil {
		t.Fatal(err)
	}
	err = fs.WalkDir(sub, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := fs.ReadFile(sub, name)
		files[name] = &fstest.MapFile{Data: data}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// TestEmbeddedRecipe loads the embedded recipe, which compares versions.yaml with the
// requirements of the modules.
func TestEmbeddedRecipe(t *testing.T) {
	r, _, err := findRecipe(Kubernetes)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range r.Components {
		module, err := moduleFiles(c.folder, c.Module)
		if err != nil {
			t.Fatal(err)
		}
		if c.Requires != "" && !strings.Contains(module["go.sum"]+module[patchedSum], c.Requires+" "+c.Version+" h1:") {
			t.Errorf("modules/%s/module.sum has no checksum for %s %s", c.Module, c.Requires, c.Version)
		}
		for name := range module {
			if strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, ".in") {
				t.Errorf("component %s: %s is part of the build", c.Name, name)
			}
		}
	}
	for _, version := range append(r.versions(), "") {
		rel, err := r.release(version)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
			if got, want := rel.reference(name), "pleiad.local/"+name+":"+rel.version; got != want {
				t.Errorf("reference of %s: got %s, want %s as in kubeadm", name, got, want)
			}
		}
		node := map[string]bool{}
		for _, c := range rel.components {
			for _, b := range c.Binaries {
				node[b.Node] = true
			}
		}
		for _, p := range []string{"usr/bin/kubelet", "usr/bin/kubeadm", "usr/local/bin/containerd", "usr/local/sbin/runc", "opt/cni/bin/flannel"} {
			if !node[p] {
				t.Errorf("release %s does not install %s", rel.version, p)
			}
		}
	}
	if _, err := r.release("v0.0.1"); err == nil {
		t.Error("unknown version: got no error")
	}
}

func TestRecipeErrors(t *testing.T) {
	tests := []struct{ name, old, new string }{
		{"future format", "format: 1", "format: 2"},
		{"unknown field", "format: 1", "format: 1\nfromat: 1"},
		{"version other than the module's", "version: v3.7.3", "version: v3.7.1"},
		{"module other than required", "requires: go.etcd.io/etcd/server/v3", "requires: go.etcd.io/etcd/v3"},
		{"no such module folder", "module: etcd", "module: etcd2"},
		{"release of an undefined component", "etcd@v3.7.3,", "etcd@v3.7.9,"},
		{"image without a tag", "busybox: 1.35.0", "busybux: 1.35.0"},
		{"image of an unknown binary", "files: {coredns: coredns}", "files: {coredns: cordns}"},
		{"image of an unknown layer", "layers: [busybox]", "layers: [toybox]"},
		{"package that is an option", "    - socat", "    - --force-yes"},
		{"flag of an unknown value", "version.Version=${version}", "version.Version=${versoin}"},
		{"path outside", "node: usr/bin/kubelet", "node: ../usr/bin/kubelet"},
		{"no date", "date: \"2026-09-23T17:06:22Z\"", "date: \"\""},
		{"component twice", "- name: pause\n    version", "- name: etcd\n    version"},
	}
	files := kubernetesFiles(t)
	text := string(files["versions.yaml"].Data)
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if !strings.Contains(text, tt.old) {
				t.Fatalf("versions.yaml does not contain %q", tt.old)
			}
			changed := maps.Clone(files)
			changed["versions.yaml"] = &fstest.MapFile{Data: []byte(strings.Replace(text, tt.old, tt.new, 1))}
			if _, err := loadRecipe(changed, nil); err == nil {
				t.Error("got no error")
			}
		})
	}
}

// TestMixedReleases checks that a cluster can have nodes of two releases: images that
// run on all nodes must have the same reference in every release.
func TestMixedReleases(t *testing.T) {
	r, err := loadRecipe(kubernetesFiles(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	if def, err := r.release(""); err != nil || def.version != r.versions()[0] {
		t.Errorf("default release: got %+v, %v, want %s", def, err, r.versions()[0])
	}
	for _, version := range r.versions() {
		rel, err := r.release(version)
		if err != nil {
			t.Fatal(err)
		}
		if want := "kubernetes-" + version[:strings.LastIndex(version, ".")]; rel.components[0].Module != want {
			t.Errorf("module of %s: got %s, want %s", version, rel.components[0].Module, want)
		}
		for _, name := range []string{"kube-proxy", "coredns", "flannel"} {
			if got, want := rel.reference(name), "pleiad.local/"+name+":node"; got != want {
				t.Errorf("reference of %s in %s: got %s, want %s", name, version, got, want)
			}
		}
	}
}

func TestExpand(t *testing.T) {
	c := component{Name: "x", Version: "v1.37.1", Date: "today"}
	got, err := c.expand("-X a=${version} -X b=${major}.${minor} -X c=${date}")
	if err != nil || got != "-X a=v1.37.1 -X b=1.37 -X c=today" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestFindRecipe(t *testing.T) {
	for _, kind := range []string{"", "kubernetes", Kubernetes} {
		if r, _, err := findRecipe(kind); err != nil || len(r.versions()) == 0 {
			t.Errorf("findRecipe(%q): got error %v, want a recipe with versions", kind, err)
		}
	}
	if _, _, err := findRecipe("MAINFRAME"); err == nil {
		t.Error("kind without a recipe: got no error")
	}
}

// TestKinds loads the recipe of every kind and checks the files for its nodes.
func TestKinds(t *testing.T) {
	for _, kind := range Kinds {
		r, got, err := findRecipe(strings.ToLower(kind))
		if err != nil || got != kind {
			t.Fatalf("got the type %q, %v; want %s", got, err, kind)
		}
		var files map[string]string
		if r.folder != nil {
			files, err = r.folder.nodeFiles(r.common)
		} else {
			files, err = recipeFiles(r.common, r.files)
		}
		if name := "etc/systemd/system/pleiad-agent.service"; err != nil || files[name] == "" {
			t.Errorf("%s: %s is missing: %v", kind, name, err)
		}
		if _, err := recipeFiles(r.common, r.common); err == nil {
			t.Errorf("%s: files in two folders: got no error", kind)
		}
	}
	m, err := Manifest(Swarm, "")
	if err != nil || m.Version != "v"+m.Components["docker.io"] {
		t.Errorf("release %s: got Docker %s, %v; want the same version", m.Version, m.Components["docker.io"], err)
	}
}

func TestUpstream(t *testing.T) {
	for version, want := range map[string]string{
		"20.10.24+dfsg1-1+deb12u1": "20.10.24", "1.6.20~ds1-1": "1.6.20", "4.1.0": "4.1.0", "2.36-9+deb12u10": "2.36", "20.10.240-1": "20.10.240",
		"5:7.0.15-1~deb12u1": "7.0.15",
	} {
		if got := upstreamVersion(version); got != want {
			t.Errorf("upstreamVersion(%q): got %s, want %s", version, got, want)
		}
	}
}
