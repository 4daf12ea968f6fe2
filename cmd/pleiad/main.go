// Command pleiad contains the server, the builder of node images, the devbox, and
// the command line for users. This package only connects the parts: it names the available
// kinds of cluster and drivers. On macOS and Windows the program is only the command line.
package main

import (
	"context"
	"os"

	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/version"
)

func main() {
	env := cli.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Version: version.String()}
	os.Exit(cli.Run(context.Background(), env, os.Args[1:], commands()...))
}
