// Command pleiad-csi is the storage driver that runs in Kubernetes clusters.
package main

import (
	"context"
	"errors"
	"flag"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/pleiad/pleiad/internal/node/csi"
)

func main() {
	if err := run(); err != nil {
		slog.Error("the storage driver failed", "error", err)
		os.Exit(1)
	}
}

func run() error {
	socket := flag.String("socket", "", "`path` of the socket to listen on")
	access := flag.String("access", "", "serve the controller, with the files token, urls and ca.crt in this `directory`")
	node := flag.String("node", "", "serve the node with this `name`")
	flag.Parse()

	var service csi.Service
	switch {
	case *socket == "" || (*access == "") == (*node == ""):
		return errors.New("set -socket, and either -access or -node")
	case *access != "":
		service = csi.NewController(*access)
	default:
		service = csi.NewNode(*node, "/")
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	return csi.Serve(ctx, *socket, slog.Default(), service)
}
