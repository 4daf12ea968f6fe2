package clustercmd

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/auth/kubeconfig"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/model"
)

func clusterKubeconfig(s *kit.Session) *cobra.Command {
	var file string
	var merge bool
	var emergency BreakGlass
	c := nouns.Clusters.ObjectCommand(s, "kubeconfig", "Get your kubeconfig for a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		switch k, err := KindOf(ctx, api, found); {
		case err != nil:
			return err
		case !k.Has(types.FeatureKubeconfig):
			return kit.Usagef("cluster %s is of type %s, which has no kubeconfig; use \"pleiad cluster env %[1]s\"", found.Name, found.Type)
		}
		content, err := KubeconfigOf(ctx, s, api, found, emergency)
		if err != nil {
			return err
		}
		if !merge && file == "" {
			_, err := s.Out.W.Write(content)
			return err
		}
		if file == "" {
			if file, err = kit.ThisMachine(s.Env.Getenv).KubectlFile(); err != nil {
				return fmt.Errorf("%w; use --file", err)
			}
		}
		if merge {
			err = MergeIntoFile(ctx, s, api, file, found, content)
		} else {
			err = privatefile.Write(file, content)
		}
		if err == nil {
			s.Out.Say("Wrote %s", file)
		}
		return err
	})
	c.Long = `Get your kubeconfig for a cluster. It contains no secret: kubectl runs pleiad from your PATH
to get short-lived tokens with the rights of your role, as long as you are logged in.

With --break-glass, it contains a secret certificate instead, which works without Pleiad.

By default it is printed. --merge adds it to the file that kubectl uses: the first one in
KUBECONFIG, or ~/.kube/config. The context is named USER@CLUSTER, or USER@CLUSTER.PROJECT if
another cluster has that name. Your comments and settings, such as its namespace, are kept.`
	c.Example = `  pleiad cluster kubeconfig demo --merge
  pleiad cluster kubeconfig demo --file demo.kubeconfig
  pleiad cluster kubeconfig demo --break-glass 'incident 42' --file emergency.kubeconfig`
	c.Flags().BoolVar(&merge, "merge", false, "add the kubeconfig to the file that kubectl uses, and make it the current context")
	c.Flags().StringVarP(&file, "file", "f", "", "`FILE` to write, readable only by you")
	emergency.addFlags(c)
	return c
}

// KubeconfigOf returns the user's kubeconfig for a cluster.
func KubeconfigOf(ctx context.Context, s *kit.Session, api *client.Client, cluster *types.Cluster, emergency BreakGlass) ([]byte, error) {
	credential, err := emergency.credential(ctx, api, cluster.ID)
	if err != nil {
		return nil, err
	}
	return kubeconfigFor(s, cluster, credential, emergency)
}

// kubeconfigFor returns the kubeconfig for a credential that was requested with these flags.
func kubeconfigFor(
	s *kit.Session, cluster *types.Cluster, credential *types.ClusterCredential, emergency BreakGlass,
) (_ []byte, err error) {
	issued := convert.To[*model.ClusterCredential](credential)
	if emergency.reason != "" {
		return kubeconfig.Render("break-glass@"+cluster.Name, issued, kubeconfig.CertificateUser(issued))
	}
	// The PATH survives moves of the program, but a script that runs ./pleiad may not have it there.
	command := program
	if kit.ThisMachine(s.Env.Getenv).MissingFromPath(program) {
		if command, err = os.Executable(); err != nil {
			return nil, err
		}
		fmt.Fprintf(s.Env.Stderr, "Warning: %s is not on your PATH, so this kubeconfig works only while %s exists.\n", program, command)
	}
	user, err := pluginUser(s.Config, command, cluster.ID)
	if err != nil {
		return nil, err
	}
	cacheFor(s, cluster.ID).save(credential) // so that a new role applies at once
	return kubeconfig.Render(credential.Subject+"@"+cluster.Name, issued, user)
}

// clusterCertToFile returns the command that writes a cluster's trust bundle to a file.
func clusterCertToFile(s *kit.Session) *cobra.Command {
	c := nouns.Clusters.ObjectCommand(s, "cert-to-file", "Write the CA certificates that a cluster trusts to a file", func(ctx context.Context, _ *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if found.Egress.TrustBundle == "" {
			return fmt.Errorf("cluster %s has no certificates of its own; add some with \"pleiad cluster update\"", found.Name)
		}
		return os.WriteFile(args[1], []byte(found.Egress.TrustBundle), 0o644)
	})
	c.Use, c.Args = "cert-to-file ID|NAME FILE", kit.Args(2, 2)
	c.Example += " ca.pem"
	return c
}
