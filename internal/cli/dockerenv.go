package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/client"
	"github.com/pleiad/pleiad/internal/model"
)

// dockerEnv holds the settings that docker needs to reach a swarm.
type dockerEnv struct {
	Host     string `json:"dockerHost"`
	CertPath string `json:"dockerCertPath"`
}

func clusterDockerEnv(s *session) *cobra.Command {
	var dir string
	var emergency breakGlass
	c := clusters.objectCommand(s, "docker-env", "Configure docker to use a swarm", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if found.Type != model.Swarm {
			return usagef("cluster %s is of type %s; only clusters of type %s have a Docker API", found.Name, found.Type, model.Swarm)
		}
		if dir == "" {
			path, err := configPath(s.env.Getenv)
			if err != nil {
				return err
			}
			dir = filepath.Join(filepath.Dir(path), "docker", found.ID)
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
			if err := writeSecret(filepath.Join(dir, name), []byte(content)); err != nil {
				return err
			}
		}
		env := dockerEnv{found.Endpoint, dir}
		if s.out.format.structured() {
			return s.out.printDocument(env)
		}
		_, err = fmt.Fprintf(s.out.w, "export DOCKER_HOST=%s\nexport DOCKER_TLS_VERIFY=1\nexport DOCKER_CERT_PATH=%s\n",
			env.Host, shellQuoted(env.CertPath))
		return err
	})
	c.Long = `Write the certificates for a swarm to files, and print the environment variables that make
docker use the swarm.

Your certificate is valid for one hour. Run this command again to renew it.
The key is a secret: it gives full control of the swarm. Only you can read the files.`
	c.Example = `  eval "$(pleiad cluster docker-env demo)"`
	c.Flags().StringVar(&dir, "dir", "", "`DIRECTORY` for the certificates (default: next to the context file)")
	emergency.addFlags(c)
	return c
}

// shellQuoted quotes a word for a POSIX shell.
func shellQuoted(s string) string {
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
