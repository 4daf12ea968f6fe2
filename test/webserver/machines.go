package main

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/machined"
	"github.com/pleiad/pleiad/internal/node/machined/machinetest"
)

// runMachines lets two simulated machines join, and keeps them connected until ctx ends.
func runMachines(ctx context.Context, g *errgroup.Group, w *world, dir, url string) error {
	token, err := w.Machines.CreateJoinToken(ctx, model.JoinTokenSpec{Machines: 2})
	if err != nil {
		return err
	}
	for i := range token.Machines {
		name, system := fmt.Sprint("gpu-", i+1), machinetest.New(11+i)
		system.Change(func(m *model.MachineInventory) {
			m.GPUs = []model.MachineDevice{{Name: "0000:3b:00.0", Model: "NVIDIA 10de:20b5"}}
			m.Devices = model.Devices{"10de:20b5": 1}
		})
		m := machined.New(filepath.Join(dir, name), system)
		if _, err := m.Join(ctx, url, token.Token, name); err != nil {
			return err
		}
		g.Go(func() error { return m.Run(ctx, slog.New(slog.DiscardHandler)) })
	}
	return nil
}
