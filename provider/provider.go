package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/ephemeral"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
	"github.com/pleiad/pleiad/internal/cli/workstation"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// pleiad implements provider.Provider. Terraform starts a process for each of its configurations.
type pleiad struct {
	// client is nil until Configure, which precedes all calls that need the server.
	client *client.Client

	// The other fields have what the run has learned so far. Terraform asks about a resource after those that it refers to.

	// coming has the folded keys of the objects that the plan creates, and whether the server accepts each.
	coming sync.Map
	// renaming has the present names of subnets, by the names in lower case that the plan gives them.
	renaming sync.Map
	// deletingVolumes has the paths in lower case of the clusters whose states have delete_volumes.
	deletingVolumes sync.Map
	// protected has the objects whose states have deletion_protection; see protectedKey.
	protected sync.Map
	// gone has the ids of the objects that are known to be deleted.
	gone sync.Map
}

func (*pleiad) Metadata(_ context.Context, _ provider.MetadataRequest, resp *provider.MetadataResponse) {
	resp.TypeName, resp.Version = "pleiad", version.Number
}

func (*pleiad) Schema(_ context.Context, _ provider.SchemaRequest, resp *provider.SchemaResponse) {
	resp.Schema.Attributes = map[string]schema.Attribute{
		"target":      schema.StringAttribute{Optional: true, Description: "URL of the server. Default: PLEIAD_TARGET, or that of the command line."},
		"fingerprint": schema.StringAttribute{Optional: true, Description: "SHA-256 of the server's CA. Default: PLEIAD_FINGERPRINT, or that of the command line."},
		"token":       schema.StringAttribute{Optional: true, Sensitive: true, Description: "Default: PLEIAD_TOKEN, or the login of the command line."},
	}
}

func (p *pleiad) Configure(_ context.Context, req provider.ConfigureRequest, resp *provider.ConfigureResponse) {
	report(&resp.Diagnostics, "Cannot configure the provider", p.configure(req.Config.Raw))
}

func (p *pleiad) configure(config tftypes.Value) error {
	if !config.IsFullyKnown() { // the defaults could be those of another server
		return errors.New("its arguments are not known yet; create what they depend on first, with -target")
	}
	login, err := savedLogin()
	if err != nil {
		return err
	}
	login, err = login.Overridden(func(variable string) string {
		return cmp.Or(attributesOf(config).text(strings.ToLower(strings.TrimPrefix(variable, "PLEIAD_"))), os.Getenv(variable))
	})
	switch {
	case err != nil:
		return err
	case login.Target == "" || login.Token == "":
		return errors.New(`it needs a target and a token; set PLEIAD_TARGET and PLEIAD_TOKEN, or run "pleiad target set URL" and "pleiad target login"`)
	}
	p.client, err = client.New(login.Options("terraform-provider-pleiad/" + version.Number))
	return err
}

// savedLogin returns the login of the command line, which is empty if there is none.
func savedLogin() (login serverlogin.Login, _ error) {
	exists := func(file string) bool {
		_, err := os.Stat(file)
		return err == nil
	}
	file, _ := workstation.System{OS: runtime.GOOS, Getenv: os.Getenv, Exists: exists}.ContextFile() // a pipeline may have no home
	if !exists(file) {
		return login, nil
	}
	content, err := userfile.Read(file, userfile.Small)
	if err != nil {
		return login, err
	}
	text, err := input.Text(content)
	if err = cmp.Or(err, json.Unmarshal([]byte(cmp.Or(strings.TrimSpace(text), "{}")), &login)); err != nil {
		return login, fmt.Errorf(`%s is not valid (%w); start again with "pleiad target set URL"`, file, err)
	}
	return login, nil
}

func (p *pleiad) Resources(context.Context) (all []func() resource.Resource) {
	for _, k := range manifest.Kinds {
		all = append(all, func() resource.Resource { return objectResource{noun{p, k}} })
	}
	return append(all, func() resource.Resource { return loginResource{p} })
}

func (p *pleiad) DataSources(context.Context) (all []func() datasource.DataSource) {
	for _, k := range manifest.Kinds {
		all = append(all, func() datasource.DataSource { return objectSource{noun{p, k}} })
	}
	return all
}

func (p *pleiad) EphemeralResources(context.Context) []func() ephemeral.EphemeralResource {
	return []func() ephemeral.EphemeralResource{func() ephemeral.EphemeralResource { return credential{p} }}
}

// report adds an error, if there is one, and reports whether it did.
func report(to *diag.Diagnostics, summary string, err error) bool {
	if err != nil {
		to.AddError(summary, err.Error())
	}
	return err != nil
}
