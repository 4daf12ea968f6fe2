//go:build !linux

package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// The parts of the command line that need the image builder or the store.

func imageBuild(*session) *cobra.Command { return LinuxOnly("build", "Build a node image") }

func kindTry(*session) *cobra.Command {
	return LinuxOnly("try", "Build a kind and run it on real nodes")
}

func sealKeyAdd(*session) *cobra.Command { return LinuxOnly("add", "Add a key to a server's key file") }

func sealKeyRetire(*session) *cobra.Command {
	return LinuxOnly("retire", "Remove a key from a server's key file")
}

func nodeManifest(string, string) (archive.Manifest, error) {
	return archive.Manifest{}, needsLinux("--cluster-type")
}

// No server runs on other systems, so "setup" finds none and has no use for sudo.

func findLocalServer(func(string) string) (*localServer, error) {
	return nil, noServerError{errors.New("only Linux can run one")}
}

func leaveSudo(func(string) string) (*sudoCaller, error) { return nil, nil }
