// The probe is compiled into cmd/pleiad of today's tree, and of each release that is recorded. It
// adds three commands. This file uses only what all releases have, and the other files have the rest.

package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

func init() {
	switch os.Args[1] {
	case "probe-commands":
		root := cli.New(cli.Env{})
		root.AddCommand(commands()...)
		root.InitDefaultCompletionCmd()
		root.InitDefaultVersionFlag()
		probeCommand(root)
	case "probe-errors":
		for _, code := range os.Args[2:] {
			fmt.Printf("%s\n\tstatus %d\n", code, model.Code(code).Status())
		}
	case "probe-serve":
		if err := probeServe(os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	default:
		return
	}
	os.Exit(0)
}

// probeCommand prints the facts about a command and those below it, hidden ones included.
func probeCommand(c *cobra.Command) {
	fmt.Println(c.CommandPath())
	for _, alias := range c.Aliases {
		fmt.Printf("\talias %s\n", alias)
	}
	for n := range 4 {
		if !c.HasSubCommands() && c.ValidateArgs(make([]string, n)) == nil {
			fmt.Printf("\targuments %d\n", n)
		}
	}
	var required string
	describe := func(f *pflag.Flag) {
		if c.HasParent() && c.Root().PersistentFlags().Lookup(f.Name) == f {
			return
		}
		value := " VALUE"
		if f.NoOptDefVal != "" {
			value = ""
		}
		fmt.Printf("\t--%s%s\n", f.Name, value)
		short := f.Shorthand
		if names := f.Annotations["pleiad_alias"]; names != nil && short == "" {
			short = c.Flag(names[0]).Shorthand
		}
		if short != "" {
			fmt.Printf("\t--%s is -%s\n", f.Name, short)
		}
		switch f.DefValue {
		case "", "0", "0s", "[]", "false":
		default:
			fmt.Printf("\t--%s defaults to %s\n", f.Name, f.DefValue)
		}
		if f.Annotations[cobra.BashCompOneRequiredFlag] != nil {
			required += " required=--" + f.Name
		}
	}
	c.LocalFlags().VisitAll(describe)
	c.InheritedFlags().VisitAll(describe)
	fmt.Printf("\tflag limits:%s\n", required)
	for _, child := range c.Commands() {
		probeCommand(child)
	}
}

// probeServe writes the scenario's files into dir, and runs a server until its input ends. It prints
// the server's address and fingerprint. For each line of input, it measures the VMs and prints a line.
func probeServe(dir string) error {
	if err := probeFiles(dir); err != nil {
		return err
	}
	fleet := sim.New()
	for _, name := range []string{"sim-0", "sim-1"} {
		fleet.AddHost(name, sim.DefaultFacts(128, 512<<30, 8<<40))
	}
	o := server.Options{
		DataDir: filepath.Join(dir, "server"), Listen: "127.0.0.1:0", Advertise: []string{"127.0.0.1"}, UnsafeNoFsync: true,
		Kinds: probeKinds(), Connectors: hypervisor.Connectors{"sim": fleet},
		Version: "probe", Commit: "probe",
		Logger: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})),
		Ready:  func(address, fingerprint string) { fmt.Println(address, fingerprint) },
	}
	measure := probeSimulate(&o, fleet)
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		for input := bufio.NewScanner(os.Stdin); input.Scan(); {
			fmt.Println(measure(ctx))
		}
	}()
	return server.Run(ctx, o)
}

func probeFiles(dir string) error {
	const rootfs = "rootfs.squashfs"
	write := func(name string, content []byte) error { return os.WriteFile(filepath.Join(dir, name), content, 0o600) }
	if err := errors.Join(write(rootfs, []byte("root file system")), write("password", []byte("correct horse battery"))); err != nil {
		return err
	}
	payload, err := archive.Describe(filepath.Join(dir, rootfs), rootfs, archive.LXDSquashfs)
	if err != nil {
		return err
	}
	for _, image := range [][3]string{{"old.tar", "KUBERNETES", "v1.37.0"}, {"new.tar", "KUBERNETES", "v1.37.1"}, {"swarm.tar", "SWARM", "v20.10.24"}} {
		m := &archive.Manifest{
			FormatVersion: archive.FormatVersion, Kind: image[1], Version: image[2], Architecture: "amd64", Created: time.Unix(1_800_000_000, 0).UTC(),
			Components: map[string]string{"etcd-backup": image[2]}, Images: map[string]string{}, Payloads: []archive.Payload{payload},
		}
		for _, name := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd", "pause"} {
			m.Images[name] = "pleiad.local/" + name + ":" + m.Version
		}
		for _, name := range []string{"kube-proxy", "coredns", "flannel"} {
			m.Images[name] = "pleiad.local/" + name + ":node"
		}
		probeAddOns(m)
		var file bytes.Buffer
		if err := archive.Write(&file, m, dir); err != nil {
			return err
		}
		if err := write(image[0], file.Bytes()); err != nil {
			return err
		}
	}
	return nil
}
