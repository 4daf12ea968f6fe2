package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestUpgrade moves a cluster with the tour's application to an image with a newer add-on.
func TestUpgrade(t *testing.T) {
	cache := os.Getenv("PLEIAD_IMAGE_CACHE")
	if cache == "" {
		t.Skip("builds two node images, which takes minutes: run it with `make test-upgrade`")
	}
	t.Setenv("PLEIAD_NODE_IMAGE", buildWithAddOn(t, cache, "v1.0.0", "kept", "dropped"))
	newer := buildWithAddOn(t, cache, "v2.0.0", "kept", "added")
	b := newBox(t)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "2", "-v", "small")
	b.enable(t, "hello", "--set", "hello.name=Ada")
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "demo")
	address := b.enable(t, "ingress").Addresses[0]
	client, url := ingressClient(t, b, "demo", address), "https://"+address
	b.apply(t, example("web.yaml"))
	awaitPage(t, client, url, "started on")
	before := must(fetch(client, url))

	testImageChange(t, b, "demo", newer)
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "demo")

	if c := get[model.Cluster](t, b, "cluster", "show", "demo"); c.AddOn("hello").Version != "v2.0.0" {
		t.Errorf("got version %s of the add-on, want v2.0.0", c.AddOn("hello").Version)
	}
	got := b.kube(t, "demo", "get", "configmaps", "-l", "app=hello", "-o", "jsonpath={range .items[*]}{.metadata.name} {.data.version} {.data.name}; {end}")
	if want := "added v2.0.0 Ada; kept v2.0.0 Ada; "; got != want {
		t.Errorf("got the objects %q, want %q", got, want)
	}
	awaitPage(t, client, url, before+"\nstarted on") // the same address, and a new pod with the same volume
}

// buildWithAddOn returns a node image with the add-on "hello", which has a ConfigMap for each name.
func buildWithAddOn(t *testing.T, cache, version string, names ...string) string {
	t.Helper()
	const description = `
version: VERSION
description: A greeting
values: [{name: name, type: string, default: world, description: Whom to greet}]`
	const configMap = `
apiVersion: v1
kind: ConfigMap
metadata: {name: NAME, namespace: default, labels: {app: hello}}
data: {version: VERSION, name: {{quote .Values.name}}}`
	files := fstest.MapFS{"hello/addon.yaml": {Data: []byte(strings.ReplaceAll(description, "VERSION", version))}}
	for _, name := range names {
		manifest := strings.NewReplacer("VERSION", version, "NAME", name).Replace(configMap)
		files["hello/manifests/"+name+".yaml.tmpl"] = &fstest.MapFile{Data: []byte(manifest)}
	}
	builder := &box{dir: t.TempDir(), pleiad: env(t, "PLEIAD")}
	check(t, os.CopyFS(builder.dir, files))
	image := filepath.Join(builder.dir, "image.tar")
	builder.run(t, 30*time.Minute, "image", "build", "kubernetes", "--add-on", filepath.Join(builder.dir, "hello"), "--file", image, "--cache-dir", cache)
	return image
}
