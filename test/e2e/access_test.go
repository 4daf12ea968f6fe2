package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/model"
)

// startDirectory starts the company's LDAP server, and returns the file that configures it.
func startDirectory(t *testing.T) (*idptest.LDAP, string) {
	directory, file := idptest.StartLDAP(t), filepath.Join(t.TempDir(), "providers.yaml")
	for _, name := range []string{"carol", "victor", "rita"} {
		directory.AddUser(name)
	}
	directory.AddGroup("developers", "carol")
	if err := os.WriteFile(file, []byte(directory.Config), 0o600); err != nil {
		t.Fatal(err)
	}
	return directory, file
}

// logIn returns the box as a user of the directory sees it.
func (b *box) logIn(t *testing.T, name string) *box {
	t.Helper()
	fingerprint := get[model.CAStatus](t, b, "ca", "show").Fingerprint
	user := *b
	user.config = filepath.Join(t.TempDir(), "config.json")
	user.run(t, time.Minute, "target", "set", b.url(t), "--fingerprint", fingerprint)
	user.run(t, time.Minute, "target", "login", "--username", name+"@corp", "--password", idptest.Password)
	return &user
}

// token returns the token that kubectl would use.
func (b *box) token(t *testing.T, clusterID string) string {
	t.Helper()
	return get[struct{ Status struct{ Token string } }](t, b, "cluster", "credential", b.url(t), clusterID).Status.Token
}

// expect runs kubectl, whose output must match a pattern.
func (b *box) expect(t *testing.T, kubeconfig, command, pattern string) {
	t.Helper()
	if out, err := b.kubectl(t, kubeconfig, "", strings.Fields(command)...); !regexp.MustCompile(pattern).MatchString(out) {
		t.Errorf("kubectl %s: got %v and\n%s\nwant %s", command, err, out, pattern)
	}
}

// team is the users of one cluster.
type team struct {
	b, carol *box
	cluster  model.Cluster
	// The paths of their kubeconfigs. Carol is the contributor.
	owner, contributor, viewer string
}

func newTeam(t *testing.T, b *box, cluster string) *team {
	b.run(t, time.Minute, "access", "grant", `corp\developers`, "contributor", "project/web")
	b.run(t, time.Minute, "access", "grant", "corp:victor", "viewer", "cluster/"+cluster)
	b.run(t, time.Minute, "auth", "rotate-signing-key") // which must not affect the cluster
	m := &team{b: b, carol: b.logIn(t, "carol"), cluster: get[model.Cluster](t, b, "cluster", "show", cluster)}
	m.owner = b.kubeconfig(t, cluster)
	m.contributor = m.carol.kubeconfig(t, cluster, "--tenant", "demo", "--project", "web")
	m.viewer = b.logIn(t, "victor").kubeconfig(t, m.cluster.ID)
	return m
}

func (m *team) testRoles(t *testing.T) {
	b := m.b
	b.expect(t, m.contributor, "get pods --all-namespaces", "coredns")
	b.expect(t, m.contributor, "create configmap settings", "created")
	for _, command := range []string{
		"get secrets --namespace kube-system",
		"run intruder --image none --namespace kube-system",
		"create token kube-proxy --namespace kube-system",
		"get --raw /api/v1/nodes --as system:serviceaccount:kube-system:kube-proxy",
		"label namespace default pod-security.kubernetes.io/enforce=privileged",
	} {
		b.expect(t, m.contributor, command, `User "pleiad:corp:carol" cannot`)
	}
	m.carol.refuse(t, "AccessForbidden", "cluster", "kubeconfig", m.cluster.ID, "--break-glass", "curiosity")

	b.expect(t, m.viewer, "get nodes,configmaps", "(?s)master-0.*settings")
	b.expect(t, m.viewer, "delete configmap settings", `User "pleiad:corp:victor" cannot`)
	b.expect(t, m.viewer, "get secrets", `User "pleiad:corp:victor" cannot`)

	b.run(t, time.Minute, "tenant", "create", "rival")
	b.run(t, time.Minute, "access", "grant", "corp:rita", "owner", "tenant/rival")
	b.logIn(t, "rita").refuse(t, "ClusterNotFound", "cluster", "credential", b.url(t), m.cluster.ID)
	b.run(t, time.Minute, "tenant", "delete", "rival")
}

func (m *team) testPodSecurity(t *testing.T) {
	const run = "run root --image none --dry-run=server"
	m.b.expect(t, m.contributor, run, "created")
	m.b.expect(t, m.contributor, run+" --privileged", `forbidden: violates PodSecurity "baseline`)
	m.b.expect(t, m.owner, "label namespace kube-public pod-security.kubernetes.io/enforce=privileged", "labeled")
	eventually(t, "the owner's exemption applies", time.Minute, func() (bool, string) {
		out, err := m.b.kubectl(t, m.owner, "", strings.Fields(run+" --privileged --namespace kube-public")...)
		return err == nil, out
	})
}

func (m *team) testSecrets(t *testing.T) {
	const secret, encoded = "swordfish", "c3dvcmRmaXNo"
	b := m.b
	b.expect(t, m.contributor, "create secret generic vault --from-literal password="+secret, "created")
	b.expect(t, b.kubeconfig(t, m.cluster.ID, "--break-glass", "fire drill"), "get secret vault --output yaml", encoded)

	host, master := b.instanceOf(t, b.node(t, m.cluster.Name, m.cluster.Name+"-master-0"))
	stored := b.lxc(t, host, "exec", master, "--cwd", "/etc/kubernetes/pki/etcd", "--", "etcdctl", "--command-timeout", "1m", "--dial-timeout", "1m",
		"--cacert", "ca.crt", "--cert", "server.crt", "--key", "server.key", "get", "/registry/secrets/default/vault")
	if !strings.Contains(stored, "k8s:enc:secretbox:") || strings.Contains(stored, secret) {
		t.Errorf("got %q in etcd, want ciphertext", stored)
	}

	issued := get[[]model.AuditEntry](t, b, "audit", "list", "--operation", "breakGlass", "--user", "admin")
	issued = slices.DeleteFunc(issued, func(e model.AuditEntry) bool { return e.Object.ID != m.cluster.ID }) // other scenarios share the server
	if len(issued) != 1 || !strings.Contains(issued[0].Detail, "fire drill") {
		t.Fatalf("got audit entries %+v, want one with the reason", issued)
	}
	created := regexp.MustCompile(`"verb":"create".*"username":"pleiad:corp:carol".*JTI=.*"name":"vault"`)
	read := regexp.MustCompile(fmt.Sprintf(`"username":"break-glass:admin".*=%s.*"name":"vault"`, strings.Fields(issued[0].Detail)[1]))
	eventually(t, "the cluster's audit log names both users and their credentials", time.Minute, func() (bool, string) {
		log := b.kube(t, m.cluster.Name, "get", "--raw", "/api/v1/nodes/"+m.cluster.Name+"-master-0/proxy/logs/kubernetes/audit.log")
		if strings.Contains(log, encoded) {
			t.Fatal("the audit log contains the secret")
		}
		return created.MatchString(log) && read.MatchString(log), tail([]byte(log), 4000)
	})
}

// dismiss takes the contributor's group away. The returned test waits until her access has ended,
// so it should run minutes later.
func (m *team) dismiss(t *testing.T, directory *idptest.LDAP) func(*testing.T) {
	kept := m.carol.token(t, m.cluster.ID)
	directory.Delete("developers")
	return func(t *testing.T) {
		for command, want := range map[string]string{"get --raw /api --token " + kept: "You must be logged in", "get --raw /api": "ClusterNotFound"} {
			eventually(t, "kubectl says "+want, 7*time.Minute, func() (bool, string) {
				out, _ := m.b.kubectl(t, m.contributor, "", strings.Fields(command)...)
				return strings.Contains(out, want), out
			})
		}
		m.b.expect(t, m.viewer, "get nodes", "master-0") // his session and token are renewed
	}
}

func testTokenScope(t *testing.T, b *box, cluster, other string) {
	own := b.kubeconfig(t, cluster)
	command := "get --raw /api --token " + b.token(t, get[model.Cluster](t, b, "cluster", "show", cluster).ID)
	b.expect(t, own, command, "APIVersions")
	b.expect(t, b.kubeconfig(t, other), command, "You must be logged in")
}
