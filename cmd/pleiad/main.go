// Command pleiad contains the server, the builder of node images, the devbox, and
// the command line for users. This package only connects the parts: it names the available
// kinds of cluster and drivers. On macOS and Windows the program is only the command line.
package main

import (
	"context"
	"os"
	"path/filepath"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/cli"
)

func main() {
	env := cli.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Version: version.String()}
	os.Exit(cli.Run(context.Background(), env, arguments(os.Args), commands()...))
}

// arguments returns the command line to run. Nodes start their agent as pleiad-agent, also
// if "image build --agent" has put this program in its place.
func arguments(argv []string) []string {
	if filepath.Base(argv[0]) == "pleiad-agent" {
		return append([]string{"agent"}, argv[1:]...)
	}
	return argv[1:]
}
