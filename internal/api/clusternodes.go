package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// ClusterNodes is the service that looks after single nodes. A node is given by its id or its name.
type ClusterNodes interface {
	Nodes(clusterID string) ([]model.ClusterNode, error)
	Restart(ctx context.Context, clusterID, node string, spec model.NodeRestartSpec) (*model.Task, error)
	Replace(ctx context.Context, clusterID, node string, spec model.NodeReplaceSpec) (*model.Task, error)
}

// NodePath names a node of a cluster. Huma reads only exported types.
type NodePath struct {
	ID   string `path:"id"`
	Node string `path:"node" doc:"Id or name of the node."`
}

// admit names the node in the audit log.
func (p NodePath) admit(ctx context.Context, s *server) error {
	name := model.Clip(p.Node)
	if v, err := vms.get(ctx, s.objects, p.Node); err == nil && v.ClusterID == p.ID {
		name = v.Name
	}
	noteOf(ctx).entry.Detail = "node " + name
	_, err := clusters.get(ctx, s.objects, p.ID)
	return err
}

type nodeWithSpec[S any] struct {
	NodePath
	Body S
}

func clusterNodeRoutes(s *server) {
	o := clusters.op("listClusterNodes", "GET /v1/clusters/{id}/nodes", "List the nodes of a cluster with their readiness")
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (_ *answer[model.ResourceList[model.ClusterNode]], err error) {
		var list model.ResourceList[model.ClusterNode]
		if _, err = clusters.get(ctx, s.objects, in.ID); err == nil {
			list.Items, err = s.ClusterNodes.Nodes(in.ID)
		}
		return answered(ctx, s, list, err)
	})
	changeNode(s, clusters.op("restartNode", "POST /v1/clusters/{id}/nodes/{node}/restart", "Restart a node, and wait until it works"),
		func(ctx context.Context, at NodePath, spec model.NodeRestartSpec) (*model.Task, error) {
			noteForce(ctx, spec.Force)
			return s.ClusterNodes.Restart(ctx, at.ID, at.Node, spec)
		})
	changeNode(s, clusters.op("replaceNode", "POST /v1/clusters/{id}/nodes/{node}/replace", "Replace a node by a new one"),
		func(ctx context.Context, at NodePath, spec model.NodeReplaceSpec) (*model.Task, error) {
			noteForce(ctx, spec.Force)
			return s.ClusterNodes.Replace(ctx, at.ID, at.Node, spec)
		})
}

func changeNode[S any](s *server, o huma.Operation, do func(context.Context, NodePath, S) (*model.Task, error)) {
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, withBody(o), func(ctx context.Context, in *nodeWithSpec[S]) (*answer[model.Task], error) {
		if err := in.admit(ctx, s); err != nil {
			return answerTask(ctx, s)(nil, err)
		}
		return answerTask(ctx, s)(do(ctx, in.NodePath, in.Body))
	})
}

func noteForce(ctx context.Context, force bool) {
	if force {
		noteOf(ctx).entry.Detail += ", by force"
	}
}
