package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// dockerEnv holds the settings that docker needs to reach a swarm.
type dockerEnv struct {
	Host     string `json:"dockerHost"`
	CertPath string `json:"dockerCertPath"`
}

func dockerVariables(host, dir string) []types.ClientVariable {
	return []types.ClientVariable{{Name: "DOCKER_HOST", Value: host}, {Name: "DOCKER_TLS_VERIFY", Value: "1"}, {Name: "DOCKER_CERT_PATH", Value: dir}}
}

// clusterDockerEnv returns the predecessor of "cluster env", whose directory and output scripts rely on.
func clusterDockerEnv(s *session) *cobra.Command {
	var flags envFlags
	c := clusters.objectCommand(s, "docker-env", "Configure docker to use a swarm", func(ctx context.Context, api *client.Client, args []string) error {
		shell, err := s.shell(flags.shell)
		if err != nil {
			return err
		}
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		credential, err := dockerCredential(ctx, api, found, flags.emergency)
		if err != nil {
			return err
		}
		dir, err := flags.directory(filepath.Join(s.config.cacheDir(), "docker"), found.ID)
		if err != nil {
			return err
		}
		variables, err := installEnvironment(ctx, types.ClientEnvironment{
			Variables: dockerVariables(found.Endpoint, dir),
			Files:     map[string]string{"ca.pem": credential.CA, "cert.pem": credential.Certificate, "key.pem": credential.Key},
		}, credential, dir)
		if err != nil {
			return err
		}
		if s.out.format.structured() {
			return s.out.printDocument(dockerEnv{found.Endpoint, dir})
		}
		if _, forPeople := terminal(s.out.w); forPeople {
			defer fmt.Fprint(s.env.Stderr, envHint(shell.Evaluate("pleiad cluster docker-env "+found.Name), "", 0))
		}
		return export(s.out.w, shell, variables)
	})
	c.Hidden = true
	c.Long = `Configure docker to use a swarm. "pleiad cluster env" does the same for clusters of all types.`
	c.Example = `  eval "$(pleiad cluster docker-env demo)"`
	flags.add(c)
	return c
}

// dockerCredential returns a credential, or refuses a cluster whose client is not docker.
func dockerCredential(ctx context.Context, api *client.Client, c *types.Cluster, emergency breakGlass) (*types.ClusterCredential, error) {
	refusal := usagef("cluster %s is of type %s, which has no Docker API; use \"pleiad cluster env %[1]s\"", c.Name, c.Type)
	switch k, err := kindOf(ctx, api, c); {
	case err != nil:
		return nil, err
	case k.Has(types.FeatureKubeconfig):
		return nil, refusal
	}
	credential, err := emergency.credential(ctx, api, c.ID)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(environmentOf(c, credential).Variables, func(v types.ClientVariable) bool { return v.Name == "DOCKER_HOST" }) {
		return nil, refusal
	}
	return credential, nil
}
