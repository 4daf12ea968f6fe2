package conformance

import (
	"bufio"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

func measured(s *suite) {
	meters, ok := s.Driver.(hypervisor.Meters)
	if !ok {
		s.Skip("the driver does not measure")
	}
	spec := s.spec("measured")
	s.create(spec)
	all, err := meters.Usage(s.ctx)
	if _, listed := all[spec.ID]; listed || err != nil {
		s.Errorf("got %+v, %v; want nothing for a stopped VM", all, err)
	}
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.eventually("some usage", func() bool {
		all, err = meters.Usage(s.ctx)
		s.ok(err, "measure")
		return all[spec.ID] != hypervisor.Usage{}
	})
	s.Logf("usage: %+v", all[spec.ID])
}

func console(s *suite) {
	s.needs(model.CapabilityConsoles)
	if !s.Echoes {
		s.Skip("the VMs do not echo input")
	}
	consoles, spec := s.Driver.(hypervisor.Consoles), s.spec("console")
	s.create(spec)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.booted(spec)
	s.notFound(consoles.Console(s.ctx, uuid.NewString(), hypervisor.Terminal{}), "console of a missing VM")
	for _, typed := range []string{"first!", "again!"} {
		ctx, hangUp := context.WithCancel(s.ctx)
		screen, output := io.Pipe()
		input := make(chan []byte, 1)
		t := hypervisor.Terminal{Input: input, Output: output, Opened: func(model.ConsoleMode) { input <- []byte(typed) }}
		go func() { output.CloseWithError(consoles.Console(ctx, spec.ID, t)) }()
		if got, err := bufio.NewReader(screen).ReadString('!'); !strings.HasSuffix(got, typed) {
			s.Errorf("got %q, %v; want %q", got, err, typed)
		}
		hangUp()
		if _, err := io.Copy(io.Discard, screen); !errors.Is(err, context.Canceled) {
			s.Errorf("after hanging up: got %v, want the context's error", err)
		}
	}
}
