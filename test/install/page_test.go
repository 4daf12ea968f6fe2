package install

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"
)

// testPage gets from the installed package to a cluster in Chromium alone. It leaves a picture of
// each step in web/.cache/first-cluster.
func testPage(t *testing.T, system string) {
	deb := buildDeb(t)
	m := newMachine(t, system)
	m.copy(deb, "/srv/pleiad.deb")
	m.prepare()
	link := regexp.MustCompile(serverURL + `/setup#\S+`).FindString(m.run("dpkg --install /srv/pleiad.deb"))

	plan, err := json.Marshal(map[string]any{
		"link": link, "username": "ada", "password": read(t, m.root, "srv/password"), "imageFile": env(t, "PLEIAD_NODE_IMAGE"),
		"host": map[string]string{"Address": hostURL, "Trust token": read(t, m.root, "srv/trust-token")},
	})
	check(t, err)
	planFile := filepath.Join(t.TempDir(), "plan.json")
	check(t, os.WriteFile(planFile, plan, 0o600))
	results, err := filepath.Abs(filepath.Join(root, "web/.cache/first-cluster"))
	check(t, err)
	check(t, os.MkdirAll(results, 0o700))

	start := time.Now()
	t.Log(run(t, "npm", "--prefix", filepath.Join(root, "web"), "run", "--silent", "first-cluster", "--", planFile, results))
	m.copy(filepath.Join(results, "kubeconfig"), "/srv/kubeconfig")
	nodes := m.run("kubectl --kubeconfig /srv/kubeconfig get nodes")
	t.Logf("$ kubectl get nodes\n%s%s after the server was installed", nodes, time.Since(start).Round(time.Second))
	expect(t, nodes, `master-0 +Ready `, `worker.* Ready `)
}
