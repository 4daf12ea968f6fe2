package devbox

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"time"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
)

// nodesTimeout is how long the nodes of an existing cluster may take to become Ready. After a
// machine reboot, they have to boot first.
const nodesTimeout = 5 * time.Minute

// cluster creates the cluster, waits for its nodes and shows them. It waits for a task that
// an earlier Up started, and replaces a cluster that failed before it was usable.
func (o *Options) cluster(ctx context.Context, d *description) error {
	c, err := o.findCluster(ctx)
	if err != nil {
		return err
	}
	if c.id != "" && c.clusterType != d.Image.Type {
		return fmt.Errorf("cluster %s has the type %s, but the image is for %s; pass --cluster %s to add another cluster",
			o.Cluster, c.clusterType, d.Image.Type, d.Image.TypeName())
	}

	if c.busy() {
		monitorErr := o.run(ctx, "task", "monitor", c.task)
		if c, err = o.findCluster(ctx); err != nil {
			return err
		}
		if c.busy() { // the command failed, not the task
			return errors.Join(fmt.Errorf("cluster %s is still %s", o.Cluster, c.state), monitorErr)
		}
	}
	if c.neverReady() {
		if err := o.run(ctx, "cluster", "delete", c.id); err != nil {
			return err
		}
		c = cluster{}
	}
	if err := d.add(ctx, "cluster", c.id == ""); err != nil {
		return err
	}

	if d.Image.IsKubernetes() {
		return o.showKubernetes(ctx)
	}
	if err := o.awaitNodes(ctx, o.reportedReady); err != nil {
		return err
	}

	return o.run(ctx, "node", "list", o.Cluster)
}

// reportedReady fails unless the server reports that the cluster's nodes are ready.
func (o *Options) reportedReady(ctx context.Context) error {
	var out bytes.Buffer
	if err := o.quiet(ctx, &out, "cluster", "show", o.Cluster, "-o", "json"); err != nil {
		return err
	}

	var c model.Cluster
	if err := json.Unmarshal(out.Bytes(), &c); err != nil {
		return fmt.Errorf("pleiad cluster show: %w", err)
	}

	if ready := model.ConditionOf(c.Conditions, lifecycle.ConditionNodes); ready.Status != "True" {
		return errors.New(ready.Message)
	}

	return nil
}

// showKubernetes waits for the cluster's nodes, and lists them with kubectl.
func (o *Options) showKubernetes(ctx context.Context) error {
	kubeconfig := o.path(o.Cluster + ".kubeconfig")
	if err := o.quiet(ctx, io.Discard, "cluster", "kubeconfig", o.Cluster, "--file", kubeconfig); err != nil {
		return err
	}

	ready := func(ctx context.Context) error {
		wait := o.kubectlCommand(ctx, kubeconfig, "wait", "--for=condition=Ready", "nodes", "--all", "--timeout=30s")
		if out, err := wait.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, bytes.TrimSpace(out))
		}
		return nil
	}
	if err := o.awaitNodes(ctx, ready); err != nil {
		return err
	}

	o.say("\n$ kubectl get nodes")
	cmd := o.kubectlCommand(ctx, kubeconfig, "get", "nodes")
	cmd.Stdout, cmd.Stderr = o.Out, o.Out
	return cmd.Run()
}

// cluster is the state of the cluster. It has no ID if the cluster does not exist.
type cluster struct {
	id, task, endpoint string
	clusterType        string
	state              model.ClusterState
}

// findCluster finds the cluster by its name.
func (o *Options) findCluster(ctx context.Context) (cluster, error) {
	clusters, err := o.list(ctx, "cluster", "list")
	if err != nil {
		return cluster{}, err
	}
	found := clusters.find("name", o.Cluster)
	id, _ := found["id"].(string)
	task, _ := found["taskId"].(string)
	endpoint, _ := found["endpoint"].(string)
	state, _ := found["state"].(string)
	clusterType, _ := found["type"].(string)
	return cluster{id, task, endpoint, clusterType, model.ClusterState(state)}, nil
}

// busy reports whether a task is changing the cluster.
func (c cluster) busy() bool {
	return c.state == model.ClusterCreating || c.state == model.ClusterResizing || c.state == model.ClusterPendingDelete
}

// neverReady reports whether the cluster failed before its API was available. Any other
// cluster may be in use, even if something failed later.
func (c cluster) neverReady() bool {
	return c.endpoint == "" && (c.state == model.ClusterRecoverableError || c.state == model.ClusterFatalError)
}

// awaitNodes repeats a check of the nodes until it passes. The cluster's API may not be available yet.
func (o *Options) awaitNodes(ctx context.Context, ready func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, nodesTimeout)
	defer cancel()
	retry := time.NewTicker(time.Second)
	defer retry.Stop()
	for {
		err := ready(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			return fmt.Errorf("not all nodes of cluster %s are Ready: %w", o.Cluster, err)
		}
	}
}

func (o *Options) kubectlCommand(ctx context.Context, kubeconfig string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, o.path("bin", "kubectl"), append([]string{"--kubeconfig", kubeconfig}, args...)...)
	cmd.Env = o.environment()
	return cmd
}
