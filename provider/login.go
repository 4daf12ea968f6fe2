package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"

	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// loginResource implements resource.Resource for an application's login at a database. The server shows the
// password only once, so the state keeps it, and there is no import.
type loginResource struct{ *pleiad }

func (loginResource) Metadata(_ context.Context, _ resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = "pleiad_cluster_login"
}

func (loginResource) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	replaces, stays := []planmodifier.String{stringplanmodifier.RequiresReplace()}, []planmodifier.String{stringplanmodifier.UseStateForUnknown()}
	resp.Schema.Blocks = timeoutsSchema()
	resp.Schema.Attributes = map[string]schema.Attribute{
		"cluster_id":     schema.StringAttribute{Required: true, PlanModifiers: replaces, Description: "The cluster's object_id."},
		"name":           schema.StringAttribute{Required: true, PlanModifiers: replaces, Description: "Name of the login."},
		"role":           schema.StringAttribute{Optional: true, PlanModifiers: replaces, Description: "Default: the first that the cluster's type has."},
		"user":           schema.StringAttribute{Computed: true, PlanModifiers: stays, Description: "User name in the cluster."},
		"password":       schema.StringAttribute{Computed: true, PlanModifiers: stays, Sensitive: true, Description: "Password of that user."},
		"ca_certificate": schema.StringAttribute{Computed: true, PlanModifiers: stays, Description: "CA that verifies the cluster, PEM."},

		"directory": schema.StringAttribute{
			Optional: true, PlanModifiers: replaces, Description: "Where the application will have the files. Default: its working directory.",
		},
		"environment": environmentSchema(),
	}
}

func (loginResource) ValidateConfig(_ context.Context, req resource.ValidateConfigRequest, resp *resource.ValidateConfigResponse) {
	report(&resp.Diagnostics, "Invalid login", errors.Join(checkClusterID(attributesOf(req.Config.Raw).text("cluster_id")), checkTimeouts(req.Config.Raw)))
}

func (r loginResource) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	ctx, cancel := withTimeout(ctx, req.Plan.Raw, "create")
	defer cancel()

	a := attributesOf(req.Plan.Raw)
	issued, err := r.client.Clusters.CreateLogin(ctx, a.text("cluster_id"), api.ClusterLoginSpec{Name: a.text("name"), Role: a.text("role")})
	if report(&resp.Diagnostics, "Cannot create the login", err) {
		return
	}

	a["user"], a["password"], a["ca_certificate"] = text(issued.User), text(issued.Password), text(issued.CA)
	a["environment"] = environmentOf(a["environment"].Type(), issued.Environment, cmp.Or(a.text("directory"), "."))

	resp.State.Raw = a.object(req.Plan.Raw.Type())
	resp.Diagnostics.Append(r.noteCluster(ctx, a, resp.Private)...)

	_, err = r.client.Tasks.Wait(ctx, issued.TaskID, nil)
	report(&resp.Diagnostics, "Cannot create the login", err)
}

// privateCluster is the key of the cluster's path, which says whose role would show the cluster.
const privateCluster = "cluster"

// noteCluster keeps the path of a login's cluster.
func (r loginResource) noteCluster(ctx context.Context, state attributes, private privateState) diag.Diagnostics {
	if known, diags := private.GetKey(ctx, privateCluster); len(known) > 0 {
		return diags
	}

	found, _ := r.export(ctx, manifest.KindCluster, "objectId", state.text("cluster_id")) // the next refresh tries again
	if found == nil {
		return nil
	}
	path, _ := json.Marshal(found.Path) // it is a string
	return private.SetKey(ctx, privateCluster, path)
}

// exists looks for the user, because a later login of the same name has another one.
func (r loginResource) exists(ctx context.Context, state attributes, private privateState) (bool, error) {
	id := state.text("cluster_id")
	if _, isGone := r.gone.Load(id); isGone {
		return false, nil
	}

	cl, err := r.client.Clusters.Get(ctx, id)
	if !errors.Is(err, api.ErrorOf(api.CodeClusterNotFound)) {
		return err == nil && slices.ContainsFunc(cl.Logins, func(l api.ClusterLogin) bool { return l.User == state.text("user") }), err
	}

	var path string
	known, _ := private.GetKey(ctx, privateCluster) // only a key's name can be wrong
	_ = json.Unmarshal(known, &path)                // it is empty until the first refresh
	if err := r.explainAbsence(ctx, manifest.KeyAt(manifest.KindCluster, path), id); !errors.Is(err, errGone) {
		return false, err
	}
	return false, nil
}

func (r loginResource) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	state := attributesOf(req.State.Raw)
	switch exists, err := r.exists(ctx, state, req.Private); {
	case report(&resp.Diagnostics, "Cannot read the login", err):
	case exists:
		resp.Diagnostics.Append(r.noteCluster(ctx, state, resp.Private)...)
	default:
		resp.State.RemoveResource(ctx)
	}
}

// Update changes only the timeouts.
func (loginResource) Update(_ context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	resp.State.Raw = req.Plan.Raw
}

func (r loginResource) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	ctx, cancel := withTimeout(ctx, req.State.Raw, "delete")
	defer cancel()
	report(&resp.Diagnostics, "Cannot delete the login", r.delete(ctx, attributesOf(req.State.Raw), req.Private))
}

func (r loginResource) delete(ctx context.Context, state attributes, private privateState) error {
	if exists, err := r.exists(ctx, state, private); !exists {
		return err
	}
	task, err := r.client.Clusters.DeleteLogin(ctx, state.text("cluster_id"), state.text("name"))
	if err == nil {
		_, err = r.client.Tasks.Wait(ctx, task.ID, nil)
	}
	return err
}
