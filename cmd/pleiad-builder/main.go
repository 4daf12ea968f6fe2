// Command pleiad-builder is pleiad without the server, which compiles in a third of the time.
// "make devbox" builds its node image with it while the rest still compiles. No release has it.
package main

import (
	"context"
	"os"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/cli"
)

func main() {
	env := cli.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Version: version.String()}
	os.Exit(cli.Run(context.Background(), env, os.Args[1:]))
}
