// Package workloads gives an overview of what a Kubernetes cluster runs, and of a cluster's alerts.
//
// It asks with a credential of the user, so it shows only what kubectl would. The requests travel through
// a node's agent, and TLS ends at the server. The owners of a cluster control the answers, so all of them are limited.
package workloads

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/base/logtext"
	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// podLogLines is how much of a container's log the overview shows.
const podLogLines = 500

// objectName matches the names of namespaces, pods and containers.
var objectName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{0,252}$`)

// Nodes reaches into clusters.
type Nodes interface {
	Dial(ctx context.Context, clusterID, address string) (net.Conn, error)
	Masker(clusterID string) (mask.Masker, error)
}

// Service asks clusters.
type Service struct {
	*clusters.Core
	Nodes Nodes
}

// Overview lists the workloads, pods and warnings of all namespaces.
func (s *Service) Overview(ctx context.Context, clusterID string, as model.ClusterCredential) (o model.WorkloadOverview, _ error) {
	api, err := s.kubernetes(clusterID, as)
	if err != nil {
		return o, err
	}
	defer api.close()
	return overview(ctx, api)
}

// PodLog returns the end of a container's log.
func (s *Service) PodLog(ctx context.Context, clusterID string, as model.ClusterCredential, q model.PodLogQuery) (log model.PodLog, _ error) {
	for _, name := range []string{q.Namespace, q.Pod} {
		if !objectName.MatchString(name) {
			return log, model.Errorf(model.CodeInvalidEntity, "%q is not the name of a namespace or a pod", model.Clip(name)).WithAction("take the names from the cluster's workloads")
		}
	}
	api, err := s.kubernetes(clusterID, as)
	if err != nil {
		return log, err
	}
	defer api.close()
	text, err := api.get(ctx, "/api/v1/namespaces/"+q.Namespace+"/pods/"+q.Pod+"/log", url.Values{
		"container": {q.Container}, "previous": {strconv.FormatBool(q.Previous)}, "timestamps": {"true"},
		"tailLines": {strconv.Itoa(podLogLines)}, "limitBytes": {strconv.Itoa(maxAnswer)},
	})
	var lines logtext.Lines // drops a last line that limitBytes has cut, perhaps within a secret
	return model.PodLog{Text: api.masker.Text(lines.Add(text))}, err
}

// Alerts returns a cluster's alerts from the monitoring store that the credential is for.
func (s *Service) Alerts(ctx context.Context, clusterID string, as model.ClusterCredential) ([]model.ClusterAlert, error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	api, err := s.connect(cl, "the monitoring store", as)
	if err != nil {
		return nil, err
	}
	defer api.close()
	return alerts(ctx, api, cl.Name)
}

func alerts(ctx context.Context, api *server, cluster string) ([]model.ClusterAlert, error) {
	var answer struct {
		Data struct {
			Alerts []struct {
				Name, State string
				ActiveAt    time.Time
				Labels      struct{ Cluster, Severity string }
				Annotations struct{ Summary string }
			}
		}
	}
	if err := api.decode(ctx, "/api/v1/alerts", nil, &answer); err != nil {
		return nil, err
	}
	all := []model.ClusterAlert{}
	for _, a := range answer.Data.Alerts {
		if a.Labels.Cluster == cluster && len(all) < maxListed {
			all = append(all, model.ClusterAlert{
				Name: a.Name, State: a.State, Severity: a.Labels.Severity, Summary: api.message(a.Annotations.Summary), SinceTime: a.ActiveAt.UnixMilli(),
			})
		}
	}
	return all, nil
}

// CheckOffered returns an error unless a cluster's type has workloads.
func (s *Service) CheckOffered(cl *model.Cluster) error {
	k, err := s.KindOf(cl)
	if err != nil || kind.Describe(k).Has(model.FeatureWorkloads) {
		return err
	}
	return model.Errorf(model.CodeUnsupported, "clusters of type %s have no overview of workloads", cl.Type).
		WithAction("use the cluster's own client, which 'pleiad cluster env %s' sets up", cl.Name)
}

func (s *Service) kubernetes(clusterID string, as model.ClusterCredential) (*server, error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	if cl.Settings[kubesettings.Endpoint] != "" || cl.EndpointHost != "" { // the nodes may not reach the users' load balancer
		inside := cmp.Or(cl.ExtendedProperties[admission.AddressProperty(kind.EndpointAddress)], model.InnerEndpoint.String())
		as.Endpoint = "https://" + net.JoinHostPort(inside, kubesettings.APIPort)
	}
	return s.connect(cl, "the API of cluster "+cl.Name, as)
}
