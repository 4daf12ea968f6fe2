package client

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

// Nodes is the client for the nodes of clusters. A node is given by its id or its name.
type Nodes struct{ c *Client }

// List lists the nodes of a cluster with their readiness.
func (n Nodes) List(ctx context.Context, clusterID string) ([]types.ClusterNode, error) {
	return all[types.ClusterNode](ctx, n.c, at("clusters", clusterID, "nodes"))
}

// Restart restarts a node. The task ends when the node works again.
func (n Nodes) Restart(ctx context.Context, clusterID, node string, spec types.NodeRestartSpec) (*types.Task, error) {
	return n.c.create(ctx, at("clusters", clusterID, "nodes", node, "restart"), spec)
}

// Replace replaces a node by a new one.
func (n Nodes) Replace(ctx context.Context, clusterID, node string, spec types.NodeReplaceSpec) (*types.Task, error) {
	return n.c.create(ctx, at("clusters", clusterID, "nodes", node, "replace"), spec)
}

// Logs streams lines of a node's log, which the caller must close. Only ctx limits the call.
func (n Nodes) Logs(ctx context.Context, clusterID, node string, q types.NodeLogQuery) (io.ReadCloser, error) {
	query := url.Values{"unit": {q.Unit}, "lines": {strconv.Itoa(q.Lines)}, "follow": {strconv.FormatBool(q.Follow)}}
	if q.SinceTime != 0 {
		query.Set("since", time.UnixMilli(q.SinceTime).UTC().Format(time.RFC3339))
	}
	return n.c.download(ctx, at("clusters", clusterID, "nodes", node, "logs")+"?"+query.Encode())
}

// OpenShell sends the handshake of a WebSocket, whose headers come from a WebSocket library. The body of the
// response is the connection, which carries bytes and types.ConsoleMessage as the API's reference describes.
func (n Nodes) OpenShell(ctx context.Context, clusterID, node string, q types.NodeShellQuery, handshake http.Header) (*http.Response, error) {
	query := url.Values{"command": q.Command, "terminal": {strconv.FormatBool(q.Terminal != nil)}}
	if size := q.Terminal; size != nil {
		query.Set("cols", strconv.Itoa(int(size.Cols)))
		query.Set("rows", strconv.Itoa(int(size.Rows)))
	}
	path := at("clusters", clusterID, "nodes", node, "shell") + "?" + query.Encode()
	response, err := n.c.open(ctx, request{method: http.MethodGet, path: path, header: handshake})
	if err != nil {
		return nil, err
	}
	return response, nil
}

// SupportBundle streams a cluster's support bundle, a tar.gz that the caller must close. Only ctx limits the call.
func (c Clusters) SupportBundle(ctx context.Context, id string) (io.ReadCloser, error) {
	return c.c.download(ctx, at("clusters", id, "support-bundle"))
}

// Workloads lists what a Kubernetes cluster runs, with the caller's rights there.
func (c Clusters) Workloads(ctx context.Context, id string) (*types.WorkloadOverview, error) {
	return get[types.WorkloadOverview](ctx, c.c, at("clusters", id, "workloads"))
}

// PodLog returns the end of a container's log, with the caller's rights in the cluster.
func (c Clusters) PodLog(ctx context.Context, id string, q types.PodLogQuery) (*types.PodLog, error) {
	query := url.Values{"container": {q.Container}, "previous": {strconv.FormatBool(q.Previous)}}
	return get[types.PodLog](ctx, c.c, at("clusters", id, "workloads", q.Namespace, q.Pod, "log")+"?"+query.Encode())
}

// Alerts lists a cluster's alerts in its project's monitoring store.
func (c Clusters) Alerts(ctx context.Context, id string) ([]types.ClusterAlert, error) {
	return all[types.ClusterAlert](ctx, c.c, at("clusters", id, "alerts"))
}

func (c *Client) download(ctx context.Context, path string) (body io.ReadCloser, err error) {
	err = c.patience.repeat(ctx, path, func() error {
		response, err := c.open(ctx, request{method: http.MethodGet, path: path}) //nolint:bodyclose // the caller closes it
		if err == nil {
			body = response.Body
		}
		return err
	})
	return body, err
}
