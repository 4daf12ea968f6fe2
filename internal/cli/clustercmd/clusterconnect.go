package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/kinds"
)

func clusterConnect(s *kit.Session) *cobra.Command {
	var program string
	var emergency BreakGlass
	c := nouns.Clusters.ObjectCommand(s, "connect", "Start the client of a cluster, such as psql or kubectl", nil)
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		k, err := KindOf(ctx, api, found)
		if err != nil {
			return err
		}

		line, err := clientLineFor(s, found, k, program, args[1:])
		if err != nil {
			return err
		}
		path, err := exec.LookPath(line.program)
		if err != nil {
			return kit.WithAction(fmt.Errorf("cannot start %q: %w", line.program, errors.Unwrap(err)),
				fmt.Sprintf("install it, or choose another program with --client; %q sets up any client", envCommand(c, args[0])))
		}

		installed, err := installClient(ctx, s, api, found, k, envFlags{emergency: emergency})
		if err != nil {
			return err
		}
		return runClient(ctx, s, path, line, installed.variables)
	})

	c.Use, c.Args = "connect ID|NAME [ARGUMENT...]", kit.Args(1, maxClientArguments)
	c.Long = `Get a credential for a cluster, and start the client of its type with it. The client must be installed
on this machine. It gets the arguments after --, and its exit code becomes that of pleiad.

If a type does not ship with Pleiad, the command first shows what it would run, and asks once.`
	c.Example = `  pleiad cluster connect db
  pleiad cluster connect db -- -c 'SELECT now()'
  pleiad cluster connect demo -- get pods
  pleiad cluster connect cache --client redis-cli`
	c.Flags().StringVar(&program, "client", "", "`PROGRAM` to start in place of the type's own")
	emergency.addFlags(c)
	return c
}

const (
	maxClientArguments = 1000
	maxApprovalSize    = 1 << 20
)

// shippedClient returns the client that this program knows for a type, or the zero value.
func shippedClient(k *types.ClusterKind) types.ClusterClient {
	if k.Has(types.FeatureKubeconfig) {
		return types.ClusterClient{Command: []string{"kubectl"}, DefaultArguments: []string{"get", "nodes"}}
	}

	if folder := kinds.Folder(string(k.Type)); folder != nil {
		if shipped, err := kinds.Load(folder); err == nil {
			return convert.To[types.ClusterClient](shipped.Describe().Client)
		}
	}
	return types.ClusterClient{}
}

// clientOf returns the client that a cluster's image names. An earlier image of a shipped type names none.
func clientOf(k *types.ClusterKind) types.ClusterClient {
	if len(k.Client.Command) > 0 {
		return k.Client
	}
	return shippedClient(k)
}

// clientLine is the command line of a cluster's client.
type clientLine struct {
	program string
	// ofType can refer to variables. The user's own arguments stay as they are.
	ofType, ofUser []string
}

// clientLineFor returns what to start. program and arguments are the user's, and may be empty.
func clientLineFor(s *kit.Session, c *types.Cluster, k *types.ClusterKind, program string, arguments []string) (clientLine, error) {
	wanted := clientOf(k)
	if len(wanted.Command) == 0 && program == "" {
		return clientLine{}, kit.WithAction(fmt.Errorf("the type %s names no client", c.Type),
			fmt.Sprintf("choose one with --client, or run \"pleiad cluster env %s\"", c.Name))
	}
	if len(wanted.Command) == 0 {
		return clientLine{program: program, ofUser: arguments}, nil
	}

	if err := approveClient(s, c, wanted, shippedClient(k)); err != nil {
		return clientLine{}, err
	}

	line := clientLine{program: wanted.Command[0], ofType: wanted.Command[1:], ofUser: arguments}
	if program != "" {
		line.program = program
	} else if len(arguments) == 0 {
		line.ofType = slices.Concat(line.ofType, wanted.DefaultArguments)
	}
	return line, nil
}

// approveClient keeps the author of a type from running a program on the user's machine unnoticed.
func approveClient(s *kit.Session, c *types.Cluster, wanted, shipped types.ClusterClient) error {
	text := func(c types.ClusterClient) string { return fmt.Sprintf("%q %q\n", c.Command, c.DefaultArguments) }
	if text(wanted) == text(shipped) {
		return nil
	}

	file := filepath.Join(s.Config.CredentialDir(), url.PathEscape(c.ID)+".client")
	if approved, err := userfile.Read(file, maxApprovalSize); err == nil && string(approved) == text(wanted) {
		return nil
	}

	line := kit.OneLine(strings.Join(slices.Concat(wanted.Command, wanted.DefaultArguments), " "))
	if !s.Prompt.AssumeYes {
		if !s.Prompt.Attended() {
			return kit.Usagef("the type %s wants to run %q on this machine; if you trust it, pass --yes", c.Type, line)
		}

		const question = "Run it (yes/no)? "
		yes, err := s.Prompt.YesNo(fmt.Sprintf("The type %s wants to run this on your machine:\n  %s\n%s", c.Type, line, question), question)
		if err != nil {
			return err
		}
		if !yes {
			return kit.ErrCancelled
		}
	}
	return privatefile.Write(file, []byte(text(wanted)))
}

// runClient runs the program at path until it ends.
func runClient(ctx context.Context, s *kit.Session, path string, line clientLine, variables []types.ClientVariable) error {
	values, environment := map[string]string{}, os.Environ()
	for _, v := range variables {
		values[v.Name] = v.Value
		environment = append(environment, v.Name+"="+v.Value)
	}
	expand := func(word string) string { return os.Expand(word, func(name string) string { return values[name] }) }

	cmd := exec.CommandContext(ctx, path, slices.Concat(kit.Mapped(line.ofType, expand), line.ofUser)...)
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = environment, s.Env.Stdin, s.Env.Stdout, s.Env.Stderr

	// Ctrl-C reaches the client too, and may only cancel its query.
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)

	err := cmd.Run()
	if exit, ended := errors.AsType[*exec.ExitError](err); ended && exit.ExitCode() > 0 {
		return kit.RemoteExit(exit.ExitCode())
	}
	return err
}
