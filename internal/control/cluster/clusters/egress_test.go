package clusters_test

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind/egress"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// companyCA returns a new CA certificate in PEM format.
func companyCA(t *testing.T, name string) string {
	t.Helper()
	ca, err := pki.NewAuthority(name, time.Hour, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return string(ca.Certificate())
}

func trust(bundle string) model.EgressUpdate { return model.EgressUpdate{TrustBundle: &bundle} }

// awaitTrust waits until every node's plan has exactly these certificates and the cluster's egress
// condition is True.
func awaitTrust(w *controltest.World, cluster string, certificates ...string) {
	w.T.Helper()
	planned := func(p *plan.Plan) []string {
		var out []string
		for _, s := range p.Steps {
			for _, f := range s.Files {
				if s.ID == egress.StepFiles && strings.HasSuffix(f.Path, ".crt") {
					out = append(out, string(f.Content))
				}
			}
		}
		return out
	}
	controltest.Await(w, store.Clusters, "the nodes to trust the certificates", func() bool {
		return model.ConditionOf(controltest.GetCluster(w, cluster).Conditions, egress.Condition).Status == "True" &&
			!slices.ContainsFunc(controltest.ListNodes(w, cluster), func(v *model.VM) bool {
				p, err := nodes.Plans.Get(w.Store, v.ID)
				return err != nil || !slices.Equal(planned(p), certificates)
			})
	})
}

func stepAfterFirewall(w *controltest.World, v *model.VM) string {
	p, err := nodes.Plans.Get(w.Store, v.ID)
	if err != nil {
		w.T.Fatal(err)
	}
	return p.Steps[slices.IndexFunc(p.Steps, func(s plan.Step) bool { return s.ID == "firewall" })+1].ID
}

// The deployment's egress settings reach all running clusters, and a cluster's settings reach only its
// own nodes. Nodes apply them before any other step.
func TestEgressReachesNodes(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1")
	ctx := context.Background()
	company, other, own := companyCA(t, "company"), companyCA(t, "next"), companyCA(t, "registry")
	plain := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("plain", 1)))
	spec := controltest.ClusterSpec("photon", 1)
	spec.ExtendedProperties = map[string]string{"registry_ca_cert": own}
	photon := w.Done(s.Clusters.CreateCluster(ctx, w.Project, spec))
	awaitTrust(w, photon, own)
	if cl := controltest.GetCluster(w, photon); cl.Egress.TrustBundle != own || cl.ExtendedProperties["registry_ca_cert"] != "" {
		t.Errorf("got egress %+v and properties %v, want registry_ca_cert moved to the trust bundle", cl.Egress, cl.ExtendedProperties)
	}
	for _, v := range controltest.ListNodes(w, plain) {
		if got := stepAfterFirewall(w, v); got != "files" {
			t.Errorf("without egress settings: got step %s after the firewall, want files", got)
		}
	}

	w.Done(s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{Egress: trust(company)}))
	awaitTrust(w, plain, company)
	awaitTrust(w, photon, company, own)
	w.Done(s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{Egress: trust(company + other)}))
	awaitTrust(w, plain, company, other)
	w.Done(s.Clusters.UpdateCluster(ctx, plain, model.ClusterUpdateSpec{Egress: trust(own)}))
	awaitTrust(w, plain, company, other, own)
	w.Done(s.Clusters.ResizeCluster(ctx, plain, controltest.Workers(2)))
	awaitTrust(w, plain, company, other, own)
	for _, v := range controltest.ListNodes(w, plain) {
		if got := stepAfterFirewall(w, v); got != egress.StepFiles {
			t.Errorf("%s: got step %s after the firewall, want %s", v.Name, got, egress.StepFiles)
		}
	}
	w.Done(s.Clusters.UpdateCluster(ctx, plain, model.ClusterUpdateSpec{Egress: trust("")}))
	w.Done(s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{Egress: trust("")}))
	awaitTrust(w, plain)
	awaitTrust(w, photon, own)
	if cl := controltest.GetCluster(w, plain); cl.State != model.ClusterReady {
		t.Errorf("got cluster state %s, want READY", cl.State)
	}
}

// Invalid egress settings are rejected and change nothing.
func TestEgressRefused(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1")
	ctx := context.Background()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 0)))
	w.AuditHosts()
	before := w.Dump()
	bad := model.EgressUpdate{Proxy: &model.Proxy{HTTPProxy: "http://me:secret@proxy"}}
	spec := controltest.ClusterSpec("other", 0)
	spec.ExtendedProperties = map[string]string{"registry_ca_cert": "nonsense"}
	_, create := s.Clusters.CreateCluster(ctx, w.Project, spec)
	_, deployment := s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{Egress: bad})
	_, cluster := s.Clusters.UpdateCluster(ctx, id, model.ClusterUpdateSpec{Egress: bad})
	for _, err := range []error{create, deployment, cluster} {
		if e := controltest.Refused(t, err, model.CodeInvalidEntity); !strings.HasPrefix(e.Message, "egress.") || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v, want an error that names the egress field and omits the password", err)
		}
	}
	_, err := s.Clusters.UpdateCluster(ctx, "nothing", model.ClusterUpdateSpec{})
	controltest.Refused(t, err, model.CodeClusterNotFound)
	controltest.Same(t, before, w.Dump())
}
