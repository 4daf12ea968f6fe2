// Command pleiad-addons runs on the leader of a Kubernetes cluster. "apply" installs and removes
// add-ons as the node's plan requests, and "status" prints their health.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/pleiad/pleiad/internal/node/installer"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

func main() {
	if len(os.Args) != 2 || os.Args[1] != "apply" && os.Args[1] != "status" {
		fmt.Fprintln(os.Stderr, "usage: pleiad-addons apply|status")
		os.Exit(2)
	}
	if err := run(context.Background(), os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, command string) error {
	api, err := installer.Connect("/etc/kubernetes/admin.conf")
	if err != nil {
		return err
	}
	in := installer.Installer{
		API: api, AddOns: os.DirFS("/usr/share/pleiad/addons"), Patience: 15 * time.Second,
		RequestFile: addon.RequestFile, ResultFile: "/var/lib/pleiad-addons.json",
	}
	if command == "apply" {
		return in.Apply(ctx)
	}
	status, err := in.Status(ctx)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(status)
}
