package calls

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
)

// maxComplaint is how much of a program's standard error an error has, in bytes.
const maxComplaint = 1 << 10

// Run runs a program on the node that has answered a call, and fails unless it succeeds. It closes the connection.
func Run(ctx context.Context, conn *call.Conn, node *model.VM, argv ...string) error {
	var complaint []byte
	end, err := conn.Run(ctx, call.Request{Argv: argv}, nil, func(f call.Frame) error {
		complaint = append(complaint, f.Stderr...)
		complaint = complaint[max(0, len(complaint)-maxComplaint):]
		return nil
	})
	if err != nil || end == (call.End{}) {
		return err
	}

	why := cmp.Or(strings.TrimSpace(end.Failure+string(complaint)), fmt.Sprint("exit code ", end.ExitCode))
	return model.Errorf(model.CodeNodeStepFailed, "a command failed in VM %s: %s", node.Name, model.ClipBytes(model.Printable(why), maxComplaint))
}
