package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/machined"
)

const maxToken = 4 << 10

func joinCommand(m *machined.Machine) *cobra.Command {
	c := &cobra.Command{
		Use: "join URL", Short: "Present this machine to a server, where it waits for approval",
		Long: "Present this machine to a server, where it waits for approval. 'pleiad machine token' prints the whole command.\n" +
			"The token comes from standard input or from a file, so that other users cannot see it.",
	}
	hostname, _ := os.Hostname() // without one, the server asks for --name
	hostname, _, _ = strings.Cut(hostname, ".")
	name := c.Flags().String("name", hostname, "`NAME` of the machine in Pleiad")
	file := c.Flags().String("token-file", "", "`FILE` with the token")
	c.Args = func(_ *cobra.Command, args []string) error {
		if len(args) != 1 || link.LooksLikeToken(args[0]) {
			return model.Errorf(model.CodeInvalidEntity, "the only argument is the server's URL").WithAction("run 'echo TOKEN | sudo pleiad-machine join URL'")
		}
		return nil
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		url, err := input.ServerURL(args[0])
		if err != nil {
			return err
		}
		token, err := readToken(*file)
		if err != nil {
			return err
		}
		joined, err := m.Join(c.Context(), url, token, *name)
		if err != nil {
			return err
		}
		if err := machined.Activate(c.Context()); err != nil {
			return err
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "This machine has joined as %[1]s, with the fingerprint\n  %[2]s\n"+
			"Pleiad uses it once an operator has run 'pleiad machine approve %[1]s'.\n", joined.Name, joined.Fingerprint)
		return err
	}
	return c
}

func readToken(file string) (_ string, err error) {
	var data []byte
	switch stdin := int(os.Stdin.Fd()); {
	case file != "" && file != "-":
		data, err = userfile.Read(file, maxToken)
	case term.IsTerminal(stdin):
		fmt.Fprint(os.Stderr, "Token: ")
		data, err = term.ReadPassword(stdin)
		fmt.Fprintln(os.Stderr)
	default:
		data, err = userfile.ReadFrom(os.Stdin, "standard input", maxToken)
	}
	if err != nil {
		return "", err
	}
	return input.SecretLine(data)
}
