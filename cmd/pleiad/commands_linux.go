package main

import "github.com/spf13/cobra"

// commands returns the commands that do not talk to a server.
func commands() []*cobra.Command {
	return []*cobra.Command{serverCommand(), restoreCommand(), storeCommand(), devboxCommand(), manCommand(), exportManualCommand(), agentCommand()}
}
