package cli

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/cli/workstation"
	"github.com/pleiad/pleiad/internal/client"
	"github.com/pleiad/pleiad/internal/model"
)

// dockerEnv holds the settings that docker needs to reach a swarm.
type dockerEnv struct {
	Host     string `json:"dockerHost"`
	CertPath string `json:"dockerCertPath"`
}

func clusterDockerEnv(s *session) *cobra.Command {
	var dir, shellName string
	var emergency breakGlass
	c := clusters.objectCommand(s, "docker-env", "Configure docker to use a swarm", func(ctx context.Context, api *client.Client, args []string) error {
		shell, err := s.shell(shellName)
		if err != nil {
			return err
		}
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if found.Type != model.Swarm {
			return usagef("cluster %s is of type %s; only clusters of type %s have a Docker API", found.Name, found.Type, model.Swarm)
		}
		if dir == "" {
			dir = filepath.Join(s.config.cacheDir(), "docker", found.ID)
		}
		if dir, err = filepath.Abs(dir); err != nil {
			return err
		}
		credential, err := emergency.credential(ctx, api, found.ID)
		if err != nil {
			return err
		}
		// docker expects these names.
		for name, content := range map[string]string{"ca.pem": credential.CA, "cert.pem": credential.Certificate, "key.pem": credential.Key} {
			if err := privatefile.Write(filepath.Join(dir, name), []byte(content)); err != nil {
				return err
			}
		}
		env := dockerEnv{found.Endpoint, dir}
		if s.out.format.structured() {
			return s.out.printDocument(env)
		}
		if _, forPeople := terminal(s.out.w); forPeople {
			defer fmt.Fprintf(s.env.Stderr, "\nTo use these settings, run:\n  %s\n", shell.Evaluate("pleiad cluster docker-env "+found.Name))
		}
		return env.export(s.out.w, shell)
	})
	c.Long = `Write the certificates for a swarm to files, and print the environment variables that make
docker use the swarm.

Your certificate is valid for one hour. Run this command again to renew it.
The key is a secret: it gives full control of the swarm. Only you can read the files.

The output is for the shell that runs the command. To apply it:

  sh, bash, zsh  eval "$(pleiad cluster docker-env demo)"
  fish           pleiad cluster docker-env demo | source
  PowerShell     pleiad cluster docker-env demo | Invoke-Expression
  cmd            for /f "delims=" %i in ('pleiad cluster docker-env demo') do @%i

In cmd, run "chcp 65001" first if the directory's path has letters outside ASCII.`
	c.Example = `  eval "$(pleiad cluster docker-env demo)"`
	c.Flags().StringVar(&dir, "dir", "", "`DIRECTORY` for the certificates (default: with your other cached credentials)")
	c.Flags().StringVar(&shellName, "shell", "", "`SHELL` to print commands for: sh, fish, powershell or cmd (default: the one in use)")
	must(c.RegisterFlagCompletionFunc("shell", cobra.FixedCompletions(workstation.Shells, cobra.ShellCompDirectiveNoFileComp)))
	emergency.addFlags(c)
	return c
}

// export prints the commands that put the settings into a shell's environment.
func (e dockerEnv) export(w io.Writer, shell workstation.Shell) error {
	var lines strings.Builder
	for _, variable := range [][2]string{{"DOCKER_HOST", e.Host}, {"DOCKER_TLS_VERIFY", "1"}, {"DOCKER_CERT_PATH", e.CertPath}} {
		line, err := shell.Export(variable[0], variable[1])
		if err != nil {
			return err
		}
		lines.WriteString(line + "\n")
	}
	_, err := io.WriteString(w, lines.String())
	return err
}

// shell returns the shell that --shell names, or else the one that runs this program.
func (s *session) shell(name string) (workstation.Shell, error) {
	if name == "" {
		return thisMachine(s.env.Getenv).Shell(parentProgram()), nil
	}
	shell, known := workstation.ShellNamed(name)
	if !known {
		return "", usagef("--shell must be one of %s (was %q)", strings.Join(workstation.Shells, ", "), name)
	}
	return shell, nil
}
