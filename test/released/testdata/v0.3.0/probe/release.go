package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/pki"
	"github.com/pleiad/pleiad/internal/plan"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// commands repeats the list in this release's main.
func commands() []*cobra.Command {
	return []*cobra.Command{serverCommand(), restoreCommand(), agentCommand(), devboxCommand()}
}

// probeSimulate connects the nodes over HTTPS, because this server does not reveal its controller.
func probeSimulate(_ *server.Options, fleet *sim.Fleet) (measure func(context.Context) error) {
	fleet.Agent = func(ctx context.Context, host string, vm hypervisor.VMSpec) {
		boot, err := bootstrap.ParseUserData(vm.UserData)
		if err != nil {
			return // it is not a node
		}
		client, err := node.NewClient(boot, nil)
		if err != nil {
			panic(err)
		}
		defer client.Close()
		nodes := simnode.Nodes{Dial: func(context.Context) (simnode.Controller, error) { return probeAgent{client}, nil }}
		nodes.Run(ctx, host, vm)
	}
	return func(context.Context) error { return nil }
}

func probeAddOns(*archive.Manifest) {}

type probeAgent struct{ client *node.Client }

func (a probeAgent) Register(ctx context.Context, token string, _ []byte) (certificate, ca []byte, err error) {
	request, key, err := pki.NewRequest()
	if err != nil {
		return nil, nil, err
	}
	got, err := a.client.Register(ctx, wire.RegisterRequest{Token: token, CSR: string(request)})
	if err != nil {
		return nil, nil, err
	}
	pair, err := tls.X509KeyPair([]byte(got.Certificate), key)
	if err != nil {
		return nil, nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(got.CA))
	a.client.Use(pair, roots)
	return []byte(got.Certificate), []byte(got.CA), nil
}

func (a probeAgent) Plan(ctx context.Context, _, hash string, wait time.Duration) (*plan.Plan, error) {
	return a.client.Plan(ctx, hash, wait)
}

func (a probeAgent) Report(ctx context.Context, _ string, r plan.Report) error {
	_, err := a.client.Report(ctx, r)
	return err
}
