package simulation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
)

// callNode connects a backup or a restore to the agent of a node.
func (w *world) callNode(ctx context.Context, v *model.VM) (*call.Conn, error) {
	if err := pause(ctx, w, "call"); err != nil {
		return nil, err
	}

	n := w.nodeNamed(v.Name)
	if n == nil || !n.reports() {
		return nil, model.Errorf(model.CodeNodeNotReporting, "node %s does not answer", v.Name)
	}

	server, agent := net.Pipe()
	go n.answer(call.NewConn(agent)) // it ends before the job's move does

	return call.NewConn(server), nil
}

func (n *node) answer(conn *call.Conn) {
	defer conn.Close()

	var input []byte
	request := must(conn.Receive()).Request
	for f := (call.Frame{}); !f.EOF; input = append(input, f.Data...) {
		f = must(conn.Receive())
	}

	var output bytes.Buffer
	var end call.End
	if err := n.execute(request.Argv, input, &output); err != nil {
		end = call.End{ExitCode: 1, Failure: err.Error()}
	}

	check(conn.Send(call.Frame{Data: output.Bytes()}))
	check(conn.Send(call.Frame{End: &end}))
}

// execute knows kubectl, and the script that runs restic on a volume. All other programs just succeed.
func (n *node) execute(argv []string, input []byte, output io.Writer) error {
	switch argv[0] {
	case "kubectl":
		if !n.installed || n.w.primary == nil { // it uses the cluster's endpoint
			return errors.New("the connection to the server was refused")
		}
		return n.w.app.kubectl(argv[2:], input, output)
	case "unshare":
		args := argv[slices.Index(argv, "files")+1:] // the path, the serial number, the program and its arguments
		location, _, _ := strings.Cut(string(input), "\n")
		return n.runRestic(repository{n.w, location}, args[0], args[3:], output)
	}

	return nil
}

func (n *node) runRestic(r repository, path string, args []string, output io.Writer) error {
	var disk exportedDisk
	if args[0] == "restore" {
		var content bytes.Buffer
		if err := r.run(args, nil, &content); err != nil {
			return err
		}
		check(json.Unmarshal(content.Bytes(), &disk))
	}

	isMounted := sim.Edit(n.w.fleet.Host(n.vm.Host), n.vm.Instance(), path, func(data string) string {
		if args[0] == "backup" {
			disk.Data = data
		}
		return disk.Data
	})

	switch {
	case !isMounted:
		return fmt.Errorf("node %s does not see the volume", n.name())
	case args[0] == "backup":
		return r.run(args, must(json.Marshal(disk)), output)
	}

	return nil
}
