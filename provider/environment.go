package main

import (
	"encoding/base64"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/objectplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	api "github.com/pleiad/pleiad/client/types"
)

// environmentSchema is not sensitive as a whole. Terraform would plan an update of each older login, to mark its null.
func environmentSchema() schema.Attribute {
	secrets := func(description string) schema.Attribute {
		return schema.MapAttribute{ElementType: types.StringType, Computed: true, Sensitive: true, Description: description}
	}

	return schema.SingleNestedAttribute{
		Computed:      true,
		PlanModifiers: []planmodifier.Object{objectplanmodifier.UseStateForUnknown()},
		Description:   "What the application needs, if a password is not enough for the cluster's type.",
		Attributes: map[string]schema.Attribute{
			"files_base64": secrets("Contents by file name."),
			"variables":    secrets("Environment variables that go with the files."),
		},
	}
}

// environmentOf returns a value of the type t. It has the files in base64, because a string of Terraform cannot hold a keytab.
func environmentOf(t tftypes.Type, env *api.ClientEnvironment, dir string) tftypes.Value {
	if env == nil {
		return tftypes.NewValue(t, nil)
	}

	files := tree{}
	for name, content := range env.Files {
		content = strings.ReplaceAll(content, api.ClientDir, dir)
		files[name] = base64.StdEncoding.EncodeToString([]byte(content))
	}
	for name, encoded := range env.BinaryFiles {
		files[name] = encoded
	}

	variables := tree{}
	for _, v := range env.Variables {
		variables[v.Name] = strings.ReplaceAll(v.Value, api.ClientDir, dir)
	}

	return fromJSON(t, tree{keyOf("files_base64"): files, "variables": variables})
}
