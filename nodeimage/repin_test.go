package nodeimage

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
)

// publishModule adds a version of a module to the files of a Go module proxy.
func publishModule(t *testing.T, proxy map[string]string, module, version string, files map[string]string) {
	t.Helper()
	var content bytes.Buffer
	z := zip.NewWriter(&content)
	for name, text := range files {
		w, err := z.Create(module + "@" + version + "/" + name)
		check(t, err)
		_, err = io.WriteString(w, text)
		check(t, err)
	}
	check(t, z.Close())
	dir := module + "/@v/"
	proxy[dir+"list"] += version + "\n"
	proxy[dir+version+".info"] = fmt.Sprintf(`{"Version": %q, "Time": "2026-11-25T10:00:00Z"}`, version)
	proxy[dir+version+".mod"], proxy[dir+version+".zip"] = files["go.mod"], content.String()
}

// TestCompileAnotherVersion uses a project that is laid out like Kubernetes.
func TestCompileAnotherVersion(t *testing.T) {
	proxy := map[string]string{}
	for _, patch := range []string{"1", "3"} {
		publishModule(t, proxy, "example.com/library", "v0.37."+patch, map[string]string{
			"go.mod": "module example.com/library\n", "library.go": "package library\nconst Patch = " + patch,
		})
		publishModule(t, proxy, "example.com/project", "v1.37."+patch, map[string]string{
			"go.mod": "module example.com/project\nrequire example.com/library v0.0.0\nreplace example.com/library => ./staging/src/example.com/library\n",
			"cmd/tool/main.go": `package main
import ("fmt"; "example.com/library")
var build string
func main() { fmt.Print(library.Patch, " ", build) }`,
		})
	}
	dir, modules := t.TempDir(), t.TempDir()
	check(t, writeFiles(dir, proxy))
	for name, value := range map[string]string{"GOPROXY": "file://" + dir, "GOSUMDB": "off", "GOMODCACHE": modules, "GOTOOLCHAIN": "local"} {
		t.Setenv(name, value)
	}
	t.Cleanup(func() {
		check(t, command{name: "chmod", args: []string{"-R", "u+w", modules}}.run(context.WithoutCancel(t.Context())))
	})

	b := &builder{arch: runtime.GOARCH, cache: testCache(t), report: &reporter{}}
	compile := func(version string) (entry, error) {
		c := component{
			Name: "tool", Version: "v1.37.1", Date: "old", Module: "tool", Requires: "example.com/project",
			LDFlags: []string{"-X main.build=${version}@${date}"}, Binaries: []binary{{Name: "tool", Package: "example.com/project/cmd/tool"}},
			folder: fstest.MapFS{"modules/tool/module.mod": {Data: []byte(strings.Join([]string{
				"module pleiad.local/tool", "go 1.26.0", "require example.com/project v1.37.1", "exclude example.com/library v0.37.3",
				"replace example.com/library => example.com/library v0.37.1",
			}, "\n"))}},
		}
		c.setVersion(version)
		return b.compileComponent(t.Context(), c)
	}
	e, err := compile("v1.37.3")
	check(t, err)
	const want = "3 v1.37.3@2026-11-25T10:00:00Z"
	if got, err := (command{name: e.path("tool")}).output(t.Context()); got != want {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
	_, err = compile("v1.37.99")
	wantError(t, err, "has no version v1.37.99 of tool; choose one that exists, such as v1.37.3")
	t.Setenv("GOPROXY", "off")
	_, err = compile("v1.37.4")
	wantError(t, err, `check the module proxy in "go env GOPROXY"`)
}
