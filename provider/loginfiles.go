package main

import (
	"encoding/base64"
	"strings"

	"github.com/hashicorp/terraform-plugin-go/tftypes"

	api "github.com/pleiad/pleiad/client/types"
)

var textsByName = tftypes.Map{ElementType: tftypes.String}

// loginFiles returns the files of a login in base64, because a string of Terraform cannot hold a keytab.
func loginFiles(env api.ClientEnvironment, dir string) tftypes.Value {
	files := map[string]tftypes.Value{}

	for name, content := range env.Files {
		content = strings.ReplaceAll(content, api.ClientDir, dir)
		files[name] = text(base64.StdEncoding.EncodeToString([]byte(content)))
	}
	for name, encoded := range env.BinaryFiles {
		files[name] = text(encoded)
	}

	return tftypes.NewValue(textsByName, files)
}

func loginVariables(env api.ClientEnvironment, dir string) tftypes.Value {
	variables := map[string]tftypes.Value{}
	for _, v := range env.Variables {
		variables[v.Name] = text(strings.ReplaceAll(v.Value, api.ClientDir, dir))
	}

	return tftypes.NewValue(textsByName, variables)
}
