package clustercmd

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

// DockerEnv holds the settings that docker needs to reach a swarm.
type DockerEnv struct {
	Host     string `json:"dockerHost"`
	CertPath string `json:"dockerCertPath"`
}

func dockerVariables(host, dir string) []types.ClientVariable {
	return []types.ClientVariable{{Name: "DOCKER_HOST", Value: host}, {Name: "DOCKER_TLS_VERIFY", Value: "1"}, {Name: "DOCKER_CERT_PATH", Value: dir}}
}

func dockerEnvironment(host string, c *types.ClusterCredential) types.ClientEnvironment {
	return types.ClientEnvironment{
		Variables: dockerVariables(host, types.ClientDir),
		Files:     map[string]string{"ca.pem": c.CA, "cert.pem": c.Certificate, "key.pem": c.Key},
	}
}

// clusterDockerEnv returns the predecessor of "cluster env", whose directory and output scripts rely on.
func clusterDockerEnv(s *kit.Session) *cobra.Command {
	var flags envFlags
	c := nouns.Clusters.ObjectCommand(s, "docker-env", "Configure docker to use a swarm", func(ctx context.Context, api *client.Client, args []string) error {
		shell, err := shellNamed(s, flags.shell)
		if err != nil {
			return err
		}
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		credential, err := dockerCredential(ctx, api, found, flags.emergency)
		if err != nil {
			return err
		}
		dir, err := flags.directory(filepath.Join(s.Config.CacheDir(), "docker"), found.ID)
		if err != nil {
			return err
		}
		variables, err := installEnvironment(ctx, dockerEnvironment(found.Endpoint, credential), credential, dir)
		if err != nil {
			return err
		}
		if s.Out.Format.Structured() {
			return s.Out.PrintDocument(DockerEnv{found.Endpoint, dir})
		}
		if _, forPeople := kit.Terminal(s.Out.W); forPeople {
			defer fmt.Fprint(s.Env.Stderr, envHint(shell.Evaluate("pleiad cluster docker-env "+found.Name), "", 0))
		}
		return export(s.Out.W, shell, variables)
	})
	c.Hidden = true
	c.Long = `Configure docker to use a swarm. "pleiad cluster env" does the same for clusters of all types.`
	c.Example = `  eval "$(pleiad cluster docker-env demo)"`
	flags.add(c)
	return c
}

// dockerCredential returns a credential, or refuses a cluster whose client is not docker.
func dockerCredential(ctx context.Context, api *client.Client, c *types.Cluster, emergency BreakGlass) (*types.ClusterCredential, error) {
	refusal := kit.Usagef("cluster %s is of type %s, which has no Docker API; use \"pleiad cluster env %[1]s\"", c.Name, c.Type)
	switch k, err := KindOf(ctx, api, c); {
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

func init() { kit.RegisterBelow("project", projectDockerEnv) }

func projectDockerEnv(s *kit.Session) *cobra.Command {
	var flags envFlags
	c := &cobra.Command{
		Use: "docker-env [PROJECT]", Short: "Set up docker to run containers in a project", Args: kit.Args(0, 1), ValidArgsFunction: kit.Projects.Complete(s),
		Long: `Get a client certificate for a project's Docker endpoint, write it to files that only you can read,
and print the environment variables that make docker use it. Each container then runs in a VM of its own.

The certificate expires after one hour. Run this command again to renew it.

To apply the output in other shells than sh, bash and zsh, see "pleiad cluster env --help".`,
		Example: `  eval "$(pleiad project docker-env)"`,
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		shell, err := shellNamed(s, flags.shell)
		if err != nil {
			return err
		}
		project, err := namedOrCurrentProject(ctx, s, args)
		if err != nil {
			return err
		}
		dir, err := flags.directory(s.Config.CredentialDir(), project.ID)
		if err != nil {
			return err
		}
		credential, err := api.Projects.DockerCredential(ctx, project.ID)
		if err != nil {
			return err
		}
		env := dockerEnvironment(credential.Endpoint, credential)
		variables, err := installEnvironment(ctx, env, credential, dir)
		if err != nil {
			return err
		}
		shown := ShownEnv{Directory: dir, Files: slices.Sorted(maps.Keys(env.Files)), ExpiresTime: credential.ExpiresTime}
		again := withScope(c, strings.Join(append([]string{"pleiad project docker-env"}, args...), " "))
		return printEnvironment(s, shell, variables, shown, envHint(shell.Evaluate(again), "docker ps", shown.ExpiresTime))
	})
	flags.addOutput(c)
	s.Scope.AddFlags(c, kit.InProject)
	return c
}

func namedOrCurrentProject(ctx context.Context, s *kit.Session, args []string) (kit.Ref, error) {
	if len(args) == 0 {
		return s.Scope.Project(ctx)
	}
	return kit.Projects.Resolve(ctx, s, args[0])
}
