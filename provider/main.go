// Command provider is the provider for Terraform and OpenTofu.
//
// Each kind of document in package manifest is a resource and a data source, with an attribute for each field.
// The server plans and applies a resource as a set of one document, so the provider knows no noun's operations.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"
)

func main() {
	options := providerserver.ServeOpts{Address: "pleiad.local/pleiad/pleiad"}
	if err := providerserver.Serve(context.Background(), func() provider.Provider { return new(pleiad) }, options); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
