package kubernetes

import (
	"bytes"
	"encoding/base64"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// settled returns a cluster whose nodes have their complete plans.
func settled(t *testing.T, workers int) *world {
	t.Helper()
	return settledWith(t, 1, workers)
}

func settledWith(t *testing.T, masters, workers int) *world {
	t.Helper()
	w := newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: workers, ControlPlane: model.NodeGroup{Count: masters}})
	w.Settle(t, 4*masters)
	return w
}

// settledEtcd returns a cluster with three dedicated etcd nodes, one of which joined later.
func settledEtcd(t *testing.T) *world {
	t.Helper()
	w := newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: 1, Service: model.NodeGroup{Count: 3}})
	w.Settle(t, 8)
	w.Replace(w.Node("demo-etcd-0"))
	w.Settle(t, 8)
	return w
}

func files(t *testing.T, n *kind.Node) map[string]plan.File {
	t.Helper()
	out := map[string]plan.File{}
	for _, s := range n.Plan.Steps {
		for _, f := range s.Files {
			if _, twice := out[f.Path]; twice {
				t.Errorf("%s is written twice", f.Path)
			}
			out[f.Path] = f
		}
	}
	return out
}

func step(t *testing.T, n *kind.Node, id string) plan.Step {
	t.Helper()
	for _, s := range n.Plan.Steps {
		if s.ID == id {
			return s
		}
	}
	t.Fatalf("%s has no step %s", n.VM.Name, id)
	return plan.Step{}
}

// TestGolden compares all rendered files with those in testdata/golden.
func TestGolden(t *testing.T) {
	w := settled(t, 2)
	master, worker := w.Node("demo-master-0"), w.Node("demo-worker-0")
	joiner := settledWith(t, 3, 0).Node("demo-master-1")
	dedicated := settledEtcd(t)
	for name, got := range map[string][]byte{
		"keepalived.conf":      files(t, joiner)[floating.ConfigFile].Content,
		"check-api":            files(t, joiner)[floating.CheckFile].Content,
		"keepalived-lone.conf": files(t, master)[floating.ConfigFile].Content,
		"kubeadm-join.conf":    files(t, joiner)[joinConfigFile].Content,
		"kubeadm-etcd.conf":    files(t, dedicated.Node("demo-master-0"))[initConfigFile].Content,
		"etcd.env":             files(t, dedicated.Node("demo-etcd-1"))[etcdEnv].Content,
		"etcd-joined.env":      files(t, dedicated.Node("demo-etcd-3"))[etcdEnv].Content,
		"kubeadm.conf":         files(t, master)[initConfigFile].Content,
		"kubelet.conf":         files(t, master)[kubeletConf].Content,
		"addons.yaml":          step(t, master, "addons").Command.Stdin,
		"kubelet-config.json":  files(t, worker)[kubeletConfig].Content,
		"10-flannel.conflist":  files(t, worker)[networkConfFile].Content,
		"kubelet-flags.env":    files(t, worker)[kubeletFlags].Content,
		"worker-kubelet.conf":  files(t, joining(t, 1).Node("demo-worker-0"))[kubeletConf].Content,
		"kubeadm-older.conf":   files(t, older(t).Node("demo-master-0"))[initConfigFile].Content,
		"authentication.json":  files(t, master)[authenticationFile].Content,
		"encryption.json":      files(t, master)[encryptionFile].Content,
	} {
		path := filepath.Join("testdata", "golden", name)
		if *update {
			if err := os.WriteFile(path, got, 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s: %s", path, kindtest.FirstDifference(string(got), string(want)))
		}
	}
}

// documents splits a YAML stream as kubectl and kubeadm do.
func documents(stream []byte) [][]byte {
	return bytes.Split(stream, []byte("\n---\n"))
}

func TestKubeadmConfigIsStrict(t *testing.T) {
	w := settled(t, 2)
	docs := documents(files(t, w.Node("demo-master-0"))[initConfigFile].Content)
	var init initConfiguration
	var cluster clusterConfiguration
	var kubelet kubeletConfiguration
	for i, into := range []any{&init, &cluster, &kubelet} {
		if err := yaml.UnmarshalStrict(docs[i], into); err != nil {
			t.Errorf("document %d: %v", i, err)
		}
	}
	if got, want := cluster.ControlPlaneEndpoint, "100.64.10.9:6443"; got != want {
		t.Errorf("got controlPlaneEndpoint %q, want %q", got, want)
	}
	if got, want := kubelet.ClusterDNS, []string{"10.96.0.10"}; !slices.Equal(got, want) {
		t.Errorf("got clusterDNS %v, want %v", got, want)
	}
	// The worker's file must equal the one that kubeadm writes for the master's kubelet.
	if got := files(t, w.Node("demo-worker-0"))[kubeletConfig].Content; !bytes.Equal(bytes.TrimSpace(got), bytes.TrimSpace(docs[2])) {
		t.Error("master and worker get different kubelet configurations")
	}
}

// Control plane nodes run workloads only if the cluster is converged.
func TestConverged(t *testing.T) {
	for _, converged := range []bool{false, true} {
		w := newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: 1, ControlPlane: model.NodeGroup{Count: 3}})
		w.View.Cluster.Converged = converged
		w.Settle(t, 12)
		for _, name := range []string{"demo-master-0", "demo-master-1"} {
			given := files(t, w.Node(name))
			var init initConfiguration
			if err := yaml.Unmarshal(documents(given[initConfigFile].Content)[0], &init); err != nil {
				t.Fatal(err)
			}
			if got := len(init.NodeRegistration.Taints) == 0; got != converged {
				t.Errorf("converged %t: %s has taints %v", converged, name, init.NodeRegistration.Taints)
			}
			// A joining node must register with its taints.
			if name == "demo-master-1" && strings.Contains(string(given[kubeletFlags].Content), "--register-with-taints="+masterTaint) == converged {
				t.Errorf("converged %t: got kubelet flags %s", converged, given[kubeletFlags].Content)
			}
		}
	}
}

type manifest struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   struct {
		Name      string `json:"name"`
		Namespace string `json:"namespace"`
	} `json:"metadata"`
	Spec struct {
		Replicas *int `json:"replicas"`
		Template struct {
			Spec struct {
				Containers []struct {
					Image           string `json:"image"`
					ImagePullPolicy string `json:"imagePullPolicy"`
				} `json:"containers"`
			} `json:"spec"`
		} `json:"template"`
	} `json:"spec"`
	Data map[string]string `json:"data"`
}

func TestManifests(t *testing.T) {
	w := settled(t, 2)
	inImage := map[string]bool{}
	for _, ref := range w.View.Image.ContainerImages {
		inImage[ref] = true
	}
	seen := map[string]manifest{}
	for _, doc := range documents(step(t, w.Node("demo-master-0"), "addons").Command.Stdin) {
		var m manifest
		if err := yaml.Unmarshal(doc, &m); err != nil {
			t.Fatalf("%v in\n%s", err, doc)
		}
		id := m.Kind + "/" + m.Metadata.Name
		if _, twice := seen[id]; twice || m.APIVersion == "" || m.Kind == "" || m.Metadata.Name == "" {
			t.Errorf("%s is a duplicate or incomplete", id)
		}
		seen[id] = m
		for _, c := range m.Spec.Template.Spec.Containers {
			if !inImage[c.Image] || c.ImagePullPolicy != "IfNotPresent" {
				t.Errorf("%s: image %q (%s) is not in the node image, or may be pulled", id, c.Image, c.ImagePullPolicy)
			}
		}
		for key, text := range m.Data {
			if strings.HasSuffix(key, ".json") || strings.HasSuffix(key, ".conf") {
				var any map[string]any
				if err := yaml.UnmarshalStrict([]byte(text), &any); err != nil {
					t.Errorf("%s: %s: %v", id, key, err)
				}
			}
		}
	}
	for _, id := range []string{"DaemonSet/kube-proxy", "DaemonSet/flannel", "Deployment/coredns", "Service/kube-dns"} {
		if _, ok := seen[id]; !ok {
			t.Errorf("%s is missing", id)
		}
	}
	if got := *seen["Deployment/coredns"].Spec.Replicas; got != 2 {
		t.Errorf("got %d replicas of coredns on three nodes, want 2", got)
	}
}

// Arguments must not contain keys or tokens, because every process on the node can see
// them. Files with secrets must not be readable by other users.
func TestSecretsAreProtected(t *testing.T) {
	t.Run("etcd on the control plane", func(t *testing.T) { checkSecretsAreProtected(t, joining(t, 2)) })
	t.Run("etcd on its own", func(t *testing.T) { checkSecretsAreProtected(t, settledEtcd(t)) })
}

func checkSecretsAreProtected(t *testing.T, w *world) {
	isSecret := func(b []byte) bool {
		return bytes.Contains(b, []byte("<key ")) || bytes.Contains(b, []byte("client-key-data")) || bytes.Contains(b, []byte("secretbox"))
	}
	secrets := 0
	for _, n := range w.View.Nodes {
		for _, s := range n.Plan.Steps {
			for _, f := range s.Files {
				if isSecret(f.Content) {
					secrets++
					if f.Mode != "0600" {
						t.Errorf("%s: %s has mode %s", n.VM.Name, f.Path, f.Mode)
					}
				}
			}
			if c := s.Command; c != nil {
				for _, a := range append(append([]string{}, c.Argv...), c.Env...) {
					if isSecret([]byte(a)) {
						t.Errorf("%s: step %s shows a secret in %q", n.VM.Name, s.ID, a)
					}
				}
			}
		}
	}
	if secrets < 10 {
		t.Errorf("found only %d files with secrets, want at least 10", secrets)
	}
}

// No CA key or signing key may be on a node, except the cluster's own on control plane nodes.
func TestCAKeysAreNotOnNodes(t *testing.T) {
	for _, w := range []*world{settled(t, 2), settledEtcd(t)} {
		for _, n := range w.View.Nodes {
			for path, f := range files(t, &n) {
				for _, ca := range []string{secretCA, secretEtcdCA, secretEtcdPeerCA, secretFrontProxyCA, secretUserTokens} {
					if bytes.Contains(f.Content, kindtest.SecretText("key", ca)) && (path != pkiDir+"/ca.key" || n.VM.Role != RoleMaster || ca != secretCA) {
						t.Errorf("%s: %s contains the key of %s", n.VM.Name, path, ca)
					}
				}
			}
		}
	}
}

// A node that runs pods may only have its own cluster's key to etcd.
func TestClustersHaveOnlyTheirOwnEtcdKey(t *testing.T) {
	provider := settledEtcd(t)
	other := newWorld(&model.Cluster{Meta: model.Meta{Name: "other"}, WorkerCount: 1, ProviderID: "cluster-id"})
	other.share(provider)
	provider.Settle(t, 4)
	other.Settle(t, 8)
	if !other.Last.Ready {
		t.Fatalf("%v", other.Describe(other.Last))
	}
	for _, w := range []*world{provider, other} {
		for _, n := range w.View.Nodes {
			if n.VM.Role == RoleEtcd {
				continue
			}
			users := 0
			for path, f := range files(t, &n) {
				for name := range provider.View.Secrets {
					if strings.Contains(name, "etcd") && bytes.Contains(f.Content, kindtest.SecretText("key", name)) {
						if users++; name != etcdUserSecret(w.View.Cluster.ID) {
							t.Errorf("%s: %s contains the key of %s", n.VM.Name, path, name)
						}
					}
				}
			}
			if want := map[string]int{RoleMaster: 1}[n.VM.Role]; users != want {
				t.Errorf("%s has %d keys to etcd, want %d", n.VM.Name, users, want)
			}
		}
	}
}

// Every certificate and key pair must be used on some node.
func TestEverySecretIsUsed(t *testing.T) {
	for _, w := range []*world{settled(t, 1), settledEtcd(t)} {
		checkEverySecretIsUsed(t, w)
	}
}

func checkEverySecretIsUsed(t *testing.T, w *world) {
	var all bytes.Buffer
	for _, n := range w.View.Nodes {
		for _, f := range files(t, &n) {
			all.Write(f.Content)
		}
	}
	for name, s := range w.View.Secrets {
		for _, part := range [][]byte{s.Certificate, s.PublicKey} {
			if len(part) > 0 && !bytes.Contains(all.Bytes(), part) && !containsBase64(all.Bytes(), part) {
				t.Errorf("%s is issued, but not given to any node", name)
			}
		}
	}
}

func containsBase64(in, part []byte) bool {
	return bytes.Contains(in, []byte(base64.StdEncoding.EncodeToString(part)))
}
