// Package nodeaccess reads the logs of nodes, and runs shells on them. It masks the cluster's secrets in
// logs, because viewers may read those. A shell shows everything.
package nodeaccess

import (
	"context"
	"errors"
	"io"
	"net"

	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/servicing"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
)

// loginShell starts the best shell that a node has.
var loginShell = []string{"sh", "-c", `cd; exec "$(command -v bash || echo sh)" -l`}

// Service reaches into the nodes of clusters in any state.
type Service struct {
	*clusters.Core
	// Call connects to the agent of a node.
	Call func(context.Context, *model.VM) (*call.Conn, error)
}

// Shell is a user's session on a node.
type Shell struct {
	// Terminal has the input and the output. An empty input ends that of a command without a terminal.
	hypervisor.Terminal
	// Command is empty for a login shell.
	Command []string
	// Stderr gets the standard error of a command without a terminal. If it is nil, the command has a terminal.
	Stderr io.Writer
}

// Shell runs a shell as root until it exits or ctx ends.
func (s *Service) Shell(ctx context.Context, clusterID, node string, sh Shell) (exitCode int, _ error) {
	_, n, err := s.find(clusterID, node)
	if err != nil {
		return 0, err
	}
	request := call.Request{Argv: sh.Command}
	if len(sh.Command) == 0 {
		request.Argv = loginShell
	}
	if sh.Stderr == nil {
		request.Terminal, sh.Stderr = &sh.Size, sh.Output
	}
	conn, err := s.connect(ctx, n)
	if err != nil {
		return 0, err
	}
	sh.Opened(model.ConsoleShell)

	typing, stop := context.WithCancel(ctx)
	input, stopped := make(chan call.Frame), make(chan struct{})
	go func() {
		defer close(stopped)
		passInput(typing, sh.Terminal, input)
	}()
	end, err := conn.Run(ctx, request, input, func(f call.Frame) (err error) {
		if len(f.Stderr) > 0 {
			_, err = sh.Stderr.Write(f.Stderr)
		} else {
			_, err = sh.Output.Write(f.Data)
		}
		return err
	})
	stop()
	<-stopped
	return end.ExitCode, failureOf(n, end, err)
}

func passInput(ctx context.Context, from hypervisor.Terminal, to chan<- call.Frame) {
	for ctx.Err() == nil {
		var f call.Frame
		select {
		case data := <-from.Input:
			f = call.Frame{Data: data, EOF: len(data) == 0}
		case size := <-from.Resized:
			f = call.Frame{Size: &size}
		case <-ctx.Done():
			return
		}
		select {
		case to <- f:
		case <-ctx.Done():
		}
	}
}

// Dial connects to an address from a node of a cluster, so that the server needs no route to it.
func (s *Service) Dial(ctx context.Context, clusterID, address string) (net.Conn, error) {
	in, err := servicing.Inspect(s.Core, clusterID)
	if err != nil {
		return nil, err
	}
	var best *kind.Node
	for i, n := range in.Nodes {
		works := in.Services[n.VM.ID].Problem == ""
		if answersCalls(n) == nil && (best == nil || works && (in.Services[best.VM.ID].Problem != "" || n.Silent < best.Silent)) {
			best = &in.Nodes[i]
		}
	}
	switch {
	case len(in.Nodes) == 0:
		return nil, model.Errorf(model.CodeStateError, "cluster %s has no nodes", in.Cluster.Name).WithAction("see 'pleiad cluster check %s'", in.Cluster.Name)
	case best == nil:
		return nil, answersCalls(in.Nodes[0])
	}
	conn, err := s.Call(ctx, best.VM)
	if err != nil {
		return nil, err
	}
	return conn.Tunnel(address)
}

func (s *Service) find(clusterID, node string) (in servicing.Inspection, n kind.Node, err error) {
	if in, err = servicing.Inspect(s.Core, clusterID); err == nil {
		n, err = in.Node(node)
	}
	return in, n, err
}

func (s *Service) connect(ctx context.Context, n kind.Node) (*call.Conn, error) {
	if err := answersCalls(n); err != nil {
		return nil, err
	}
	return s.Call(ctx, n.VM)
}

// answersCalls returns an error if calling a node is certain to fail.
func answersCalls(n kind.Node) error {
	switch v := n.VM; {
	case v.State != model.VMStarted || v.Deleting:
		return model.Errorf(model.CodeInvalidVMState, "node %s is not running", v.Name).WithAction("see its state with 'pleiad vm show %s'", v.Name)
	case n.Report == nil:
		return model.Errorf(model.CodeNodeNotReporting, "the agent of node %s has not reported yet", v.Name).With("node", v.Name).
			WithAction("wait until it has booted; its console on the web page shows how far it is")
	case n.Report.Facts.Revision < model.CallRevision:
		return model.Errorf(model.CodeUnsupported, "node %s has an image from before Pleiad v0.6.0, whose agent serves no logs, shells or workloads", v.Name).
			WithAction("upgrade the cluster to a new image with 'pleiad cluster change-version CLUSTER --image-id IMAGE'")
	}
	return nil
}

// failureOf returns the error for users if a program did not start, or if its end is unknown.
func failureOf(n kind.Node, end call.End, err error) error {
	switch {
	case errors.Is(err, call.ErrLost):
		return model.Errorf(model.CodeNodeNotReporting, "the connection to node %s was lost", n.VM.Name).With("node", n.VM.Name).
			WithAction("check the node with 'pleiad node list', and try again")
	case err == nil && end.Failure != "":
		return model.Errorf(model.CodeNodeStepFailed, "node %s cannot run the command: %s", n.VM.Name, model.ClipBytes(model.Printable(end.Failure), maxComplaint)).
			WithAction("check the program's name; for pipes and variables, run it with sh -c")
	}
	return err
}
