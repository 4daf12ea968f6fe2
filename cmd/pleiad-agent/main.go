// Command pleiad-agent is the agent inside nodes. It is separate from pleiad, because every node
// would pay with memory for the server's packages. Packages have it, and the image builder can compile it.
//
// With arguments, it is the tool with which a kind's scripts reach backups and change logs.
package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/pleiad/pleiad/internal/node"
)

// Set by the image builder.
var version string

func main() {
	if len(os.Args) == 2 && os.Args[1] == "--version" {
		fmt.Println(version)
		return
	}
	if len(os.Args) > 1 {
		os.Exit(node.Tool{Socket: node.BackupSocket, Out: os.Stdout, Err: os.Stderr}.Run(context.Background(), os.Args[1:]))
	}
	log := slog.New(slog.NewTextHandler(os.Stdout, nil))
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	err := node.Run(ctx, node.Options{Version: version, Log: log})
	stop()
	if err != nil {
		log.Error("agent failed", "error", err)
		os.Exit(1)
	}
}
