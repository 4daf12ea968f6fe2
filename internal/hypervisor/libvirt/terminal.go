package libvirt

import (
	"context"
	"io"

	rpc "github.com/digitalocean/go-libvirt"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// Console implements hypervisor.Consoles. A serial port has one user, so it disconnects any other.
func (d *Driver) Console(ctx context.Context, id string, t hypervisor.Terminal) error {
	var ref rpc.Domain
	var own client // never reused, because the library still sends after the stream has ended
	err := d.call(ctx, "open the console of VM "+id, queryTimeout, func(r *request) error {
		dom, err := r.vm(id)
		if err == nil {
			ref = dom.ref
			own, err = d.clients.open(r.ctx)
		}
		return err
	})
	if err != nil {
		return err
	}
	defer own.wire.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	t.Opened(model.ConsoleSerial)
	port := &serialPort{user: t, done: ctx.Done(), hangUp: cancel}
	err = own.run(ctx, func() error {
		return own.DomainOpenConsoleBidirectional(ref, nil, port, port, uint32(rpc.DomainConsoleForce))
	})
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	return d.host.explain("keep the console of VM "+id+" open", err)
}

// serialPort adapts a terminal to the library's streams.
type serialPort struct {
	user   hypervisor.Terminal
	done   <-chan struct{}
	hangUp func()
	unread []byte
}

func (s *serialPort) Read(p []byte) (int, error) {
	if len(s.unread) == 0 {
		select {
		case s.unread = <-s.user.Input:
		case <-s.done:
			return 0, io.EOF
		}
	}
	n := copy(p, s.unread)
	s.unread = s.unread[n:]
	return n, nil
}

// Write never fails, because the library deadlocks if a call returns while packets arrive.
func (s *serialPort) Write(p []byte) (int, error) {
	if _, err := s.user.Output.Write(p); err != nil {
		s.hangUp()
	}
	return len(p), nil
}
