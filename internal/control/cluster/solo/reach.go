package solo

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/pleiad/pleiad/internal/control/infra/calls"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
)

// silentAfter is the silence after which a node is not called, so that nobody waits for it in vain.
const silentAfter = time.Minute

// Dial connects to a TCP address or a Unix socket from inside a node.
func (s *Service) Dial(ctx context.Context, id, address string) (net.Conn, error) {
	conn, _, err := s.connect(ctx, id)
	if err != nil {
		return nil, err
	}
	return conn.Tunnel(address)
}

// Run runs a program on a node as root, and fails unless it succeeds.
func (s *Service) Run(ctx context.Context, id string, argv ...string) error {
	conn, v, err := s.connect(ctx, id)
	if err != nil {
		return err
	}

	if err = calls.Run(ctx, conn, v, argv...); errors.Is(err, call.ErrLost) {
		return noAnswer(v)
	}

	return err
}

func (s *Service) connect(ctx context.Context, id string) (*call.Conn, *model.VM, error) {
	v, err := s.running(id)
	if err != nil {
		return nil, nil, err
	}
	if s.Tracker.Silent(id, s.Now()) > silentAfter.Milliseconds() {
		return nil, nil, noAnswer(v)
	}
	conn, err := s.Call(ctx, v)
	if errors.Is(err, model.ErrorOf(model.CodeNodeNotReporting)) { // its advice is for the nodes of clusters
		err = noAnswer(v)
	}
	return conn, v, err
}

func noAnswer(v *model.VM) error {
	return model.Errorf(model.CodeNodeNotReporting, "VM %s does not answer", v.Name).WithAction("try again, or run 'pleiad vm restart %s'", v.Name)
}
