package main

import (
	"context"
	"errors"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"

	api "github.com/pleiad/pleiad/client/types"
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
	if err == nil {
		a["user"], a["password"], a["ca_certificate"] = text(issued.User), text(issued.Password), text(issued.CA)
		resp.State.Raw = a.object(req.Plan.Raw.Type())
		_, err = r.client.Tasks.Wait(ctx, issued.TaskID, nil)
	}
	report(&resp.Diagnostics, "Cannot create the login", err)
}

// exists looks for the user, because a later login of the same name has another one.
func (r loginResource) exists(ctx context.Context, state attributes) (bool, error) {
	cl, err := r.client.Clusters.Get(ctx, state.text("cluster_id"))
	if errors.Is(err, api.ErrorOf(api.CodeClusterNotFound)) {
		return false, nil
	}
	return err == nil && slices.ContainsFunc(cl.Logins, func(l api.ClusterLogin) bool { return l.User == state.text("user") }), err
}

func (r loginResource) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	if exists, err := r.exists(ctx, attributesOf(req.State.Raw)); !report(&resp.Diagnostics, "Cannot read the login", err) && !exists {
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
	report(&resp.Diagnostics, "Cannot delete the login", r.delete(ctx, attributesOf(req.State.Raw)))
}

func (r loginResource) delete(ctx context.Context, state attributes) error {
	if exists, err := r.exists(ctx, state); !exists {
		return err
	}
	task, err := r.client.Clusters.DeleteLogin(ctx, state.text("cluster_id"), state.text("name"))
	if err == nil {
		_, err = r.client.Tasks.Wait(ctx, task.ID, nil)
	}
	return err
}
