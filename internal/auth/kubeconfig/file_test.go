package kubeconfig

import (
	"reflect"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/model"
)

const usersFile = `# my clusters
apiVersion: v1
clusters:
- cluster:
    insecure-skip-tls-verify: true
    proxy-url: socks5://localhost:1080
    server: https://old # through the tunnel
    extensions:
    - extension: {version: 1.10, serial: 12345678901234567890}
      name: inventory
  name: ada@demo
# - name: retired
contexts:
- context:
    cluster: ada@demo
    namespace: shop
    user: ada@demo
  name: ada@demo
kind: Config
users:
- name: ada@demo
  user:
    as: deployer
    # expires in May
    token: old
---
notes: second document
`

func merge(t testing.TB, old, name string) (string, error) {
	t.Helper()
	rendered, err := Render("ada@demo", &model.ClusterCredential{Endpoint: "https://new", CA: "ca"}, map[string]any{"tokenFile": "t"})
	if err != nil {
		t.Fatal(err)
	}
	added, err := Parse("new", rendered)
	if err != nil {
		t.Fatal(err)
	}
	f, err := Parse("config", []byte(old))
	if err != nil {
		return "", err
	}
	if err := f.Merge(added, name); err != nil {
		return "", err
	}
	merged, err := f.Bytes()
	return string(merged), err
}

func TestMergeKeepsWhatTheUserWrote(t *testing.T) {
	want := strings.NewReplacer(
		"    insecure-skip-tls-verify: true\n", "", "https://old", "https://new",
		"name: inventory\n", "name: inventory\n    certificate-authority-data: Y2E=\n",
		"    # expires in May\n    token: old\n", "    tokenFile: t\ncurrent-context: ada@demo\n",
	).Replace(usersFile) + "# expires in May\n"
	for _, old := range []string{usersFile, "\ufeff" + strings.ReplaceAll(usersFile, "\n", "\r\n"), want} {
		if got, err := merge(t, old, "ada@demo"); got != want || err != nil {
			t.Errorf("got %v and\n%s\nwant\n%s", err, got, want)
		}
	}
}

func TestMergeIntoEmptyFiles(t *testing.T) {
	for _, old := range []string{"", "# nothing yet\n", "---\n", "null", "{}", `{"clusters":[],"users":null}`, "clusters: []\ncontexts: null\n"} {
		merged, err := merge(t, old, "ada@demo.web")
		if err != nil || strings.HasPrefix(merged, "{") || strings.Contains(old, "#") != strings.Contains(merged, "# nothing yet") {
			t.Fatalf("%q: got %v and\n%s\nwant YAML with the same comments", old, err, merged)
		}
		f, err := Parse("config", []byte(merged))
		if d, _ := f.Destination(f.Current()); err != nil || f.Current() != "ada@demo.web" || d.Server != "https://new" || strings.Count(merged, "ada@demo.web") != 6 {
			t.Errorf("%q: got %v and\n%s\nwant all entries under the new name", old, err, merged)
		}
	}
}

func TestMergeRefuses(t *testing.T) {
	for old, want := range map[string]string{
		"- a list":    "config is not a kubeconfig",
		"clusters: x": "config is not a kubeconfig",
		"clusters: [{name: ada@demo, cluster: &c {server: s}}, {name: b, cluster: *c}]": "YAML anchor",
	} {
		if _, err := merge(t, old, "ada@demo"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", old, err, want)
		}
	}
}

// FuzzMerge checks that kubectl's YAML library reads the result, and finds the same preferences in it.
func FuzzMerge(f *testing.F) {
	for _, old := range []string{"", usersFile, "clusters: [{name: other}, 7, null]\nextra: 1", `{"users":[{"name":{}}],"preferences":{"colors":true}}`} {
		f.Add(old)
	}
	f.Fuzz(func(t *testing.T, old string) {
		merged, err := merge(t, old, "fresh")
		var before, after struct{ Preferences any }
		if err != nil || strings.Contains(old, "fresh") || yaml.Unmarshal([]byte(old), &before) != nil {
			return
		}
		if err := yaml.Unmarshal([]byte(merged), &after); err != nil {
			t.Fatalf("got %v for\n%s", err, merged)
		}
		if !reflect.DeepEqual(after.Preferences, before.Preferences) {
			t.Errorf("got preferences %v, want %v", after.Preferences, before.Preferences)
		}
	})
}
