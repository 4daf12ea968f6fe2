package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/ephemeral"
	"github.com/hashicorp/terraform-plugin-framework/ephemeral/schema"
)

// credential implements ephemeral.EphemeralResource, whose values reach neither a plan nor a state. Its attributes
// have the names that the providers for Kubernetes and Helm use.
type credential struct{ *pleiad }

func (credential) Metadata(_ context.Context, _ ephemeral.MetadataRequest, resp *ephemeral.MetadataResponse) {
	resp.TypeName = "pleiad_cluster_credential"
}

func (credential) Schema(_ context.Context, _ ephemeral.SchemaRequest, resp *ephemeral.SchemaResponse) {
	resp.Schema.Attributes = map[string]schema.Attribute{
		"cluster_id":             schema.StringAttribute{Required: true, Description: "The cluster's object_id. Pass it through a local value, so that a plan which changes the cluster gets a credential too."},
		"host":                   schema.StringAttribute{Computed: true, Description: "URL of the cluster's API."},
		"cluster_ca_certificate": schema.StringAttribute{Computed: true, Description: "CA of that API, PEM."},
		"token":                  schema.StringAttribute{Computed: true, Sensitive: true, Description: "Empty if the cluster takes certificates."},
		"client_certificate":     schema.StringAttribute{Computed: true, Description: "PEM. Empty if the cluster takes tokens."},
		"client_key":             schema.StringAttribute{Computed: true, Sensitive: true, Description: "Key of that certificate, PEM."},
		"expires_at":             schema.StringAttribute{Computed: true, Description: "When the credential expires."},
	}
}

func (c credential) Open(ctx context.Context, req ephemeral.OpenRequest, resp *ephemeral.OpenResponse) {
	id := attributesOf(req.Config.Raw).text("cluster_id")
	if report(&resp.Diagnostics, "Invalid credential", checkClusterID(id)) {
		return
	}
	issued, err := c.client.Clusters.Credential(ctx, id)
	if report(&resp.Diagnostics, "Cannot get a credential", err) {
		return
	}
	resp.Result.Raw = attributes{
		"cluster_id": text(id), "host": text(issued.Endpoint), "cluster_ca_certificate": text(issued.CA),
		"token": text(issued.Token), "client_certificate": text(issued.Certificate), "client_key": text(issued.Key),
		"expires_at": text(time.UnixMilli(issued.ExpiresTime).UTC().Format(time.RFC3339)),
	}.object(req.Config.Raw.Type())
}

// checkClusterID refuses a cluster's path. That is known before the cluster exists, and stays when it is replaced.
func checkClusterID(id string) error {
	if strings.Contains(id, "/") {
		return errors.New("cluster_id has a path; use the cluster's object_id instead of its id")
	}
	return nil
}
