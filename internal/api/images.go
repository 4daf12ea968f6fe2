package api

import (
	"context"
	"io"
	"mime/multipart"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// Images is the service that manages images.
type Images interface {
	// CreateImage reads body to its end before it returns. If reading fails, the upload
	// was interrupted, and CreateImage must leave nothing behind.
	CreateImage(ctx context.Context, name, replicationType string, body io.Reader) (*model.Task, error)
	DeleteImage(ctx context.Context, id string) (*model.Task, error)
	// ImageWarnings says what is wrong with the file of an image. It does no I/O.
	ImageWarnings(id string) []string
}

var images = &noun[model.Image]{
	description: description{tag: "images", kind: "image", path: "/v1/images", notFound: model.CodeImageNotFound},
	source:      stored(store.Images),
	head:        func(v *model.Image) head { return headOf(&v.Meta) },
	conditions:  func(v *model.Image) *[]model.Condition { return &v.Conditions },
	place:       imagePlace,
	filters: map[string]func(*model.Image) []string{
		"name": value(func(v *model.Image) string { return v.Name }),
	},
	complete: func(v *model.Image) {
		orEmpty(&v.Settings)
		if v.Node != nil {
			node := *v.Node
			node.Definition = nil // it is large, and only for operators
			v.Node = &node
		}
	},
	relate: func(ctx context.Context, from objects, v *model.Image) (err error) {
		v.Warnings = append(v.Warnings, from.images.ImageWarnings(v.ID)...)
		if r := rightsOf(ctx); !r.onSystem(policy.View) {
			v.Hosts, v.Replicas = nil, nil
			if at := imagePlace(v); at.shared && !r.allows(ctx, policy.Grant, at) {
				v.RoleBindings, v.ResourceVersion = nil, "" // they may name users of other tenants
			}
		}
		if v.Node != nil {
			v.NewerImage, err = newerImage(ctx, from, v.ID)
		}
		return err
	},
}

func imagePlace(v *model.Image) place {
	return place{projectID: v.ProjectID, shared: v.ProjectID == "", bindings: v.RoleBindings}
}

func imageRoutes(s *server) {
	list(s, images.op("listImages", "GET /v1/images", "List images"), images, "name")
	uploadImageRoute(s, images.op("createImage", "POST /v1/images", "Upload an image"))
	get(s, images.op("getImage", "GET /v1/images/{id}", "Show an image"), images)
	act(s, images.op("deleteImage", "DELETE /v1/images/{id}", "Delete an image"), images, s.Images.DeleteImage)
	rollOutRoute(s)
	sbomRoute(s)
	roleRoutes(s, "Image", images, func(i model.Image) []model.RoleBinding { return i.RoleBindings })
	listIn(s, images.op("listImageTasks", "GET /v1/images/{id}/tasks", "List the tasks of an image"), images, "entityId", tasks, "state")
}

func uploadImageRoute(s *server, o huma.Operation) {
	o.Description += " The body is multipart/form-data with two parts in this order: ImageReplication (EAGER or ON_DEMAND, " +
		"optional, EAGER by default), and file, whose file name becomes the name of the image."
	registerUpload(s, o, map[string]*huma.Schema{
		"ImageReplication": {Type: huma.TypeString, Enum: []any{replicateEager, replicateOnDemand}},
	}, func(ctx context.Context, in *upload) (*answer[model.Task], error) {
		return answerTask(ctx, s)(createImage(ctx, s, in))
	})
}

// createImage passes the file on to the service while it arrives.
func createImage(ctx context.Context, s *server, in *upload) (*model.Task, error) {
	replication := replicateEager
	file, err := filePart(in, map[string]func(*multipart.Part) error{"ImageReplication": func(part *multipart.Part) (err error) {
		replication, err = readReplication(part)
		return err
	}})
	if err != nil {
		return nil, err
	}
	return receive(file, func(name string, body io.Reader) (*model.Task, error) {
		return s.Images.CreateImage(ctx, name, replication, body)
	})
}
