package cli

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/auth/kubeconfig"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/model"
)

func clusterKubeconfig(s *session) *cobra.Command {
	var file string
	var merge bool
	var emergency breakGlass
	c := clusters.objectCommand(s, "kubeconfig", "Get your kubeconfig for a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		switch k, err := kindOf(ctx, api, found); {
		case err != nil:
			return err
		case !k.Has(types.FeatureKubeconfig):
			return usagef("cluster %s is of type %s, which has no kubeconfig; use \"pleiad cluster env %[1]s\"", found.Name, found.Type)
		}
		content, err := s.kubeconfig(ctx, api, found, emergency)
		if err != nil {
			return err
		}
		if !merge && file == "" {
			_, err := s.out.w.Write(content)
			return err
		}
		if file == "" {
			if file, err = thisMachine(s.env.Getenv).KubectlFile(); err != nil {
				return fmt.Errorf("%w; use --file", err)
			}
		}
		if merge {
			err = s.mergeIntoFile(ctx, api, file, found, content)
		} else {
			err = privatefile.Write(file, content)
		}
		if err == nil {
			s.out.say("Wrote %s", file)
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

// kubeconfig returns the user's kubeconfig for a cluster.
func (s *session) kubeconfig(ctx context.Context, api *client.Client, cluster *types.Cluster, emergency breakGlass) ([]byte, error) {
	credential, err := emergency.credential(ctx, api, cluster.ID)
	if err != nil {
		return nil, err
	}
	return s.kubeconfigFor(cluster, credential, emergency)
}

// kubeconfigFor returns the kubeconfig for a credential that was requested with these flags.
func (s *session) kubeconfigFor(cluster *types.Cluster, credential *types.ClusterCredential, emergency breakGlass) (_ []byte, err error) {
	issued := convert.To[*model.ClusterCredential](credential)
	if emergency.reason != "" {
		return kubeconfig.Render("break-glass@"+cluster.Name, issued, kubeconfig.CertificateUser(issued))
	}
	// The PATH survives moves of the program, but a script that runs ./pleiad may not have it there.
	command := program
	if thisMachine(s.env.Getenv).MissingFromPath(program) {
		if command, err = os.Executable(); err != nil {
			return nil, err
		}
		fmt.Fprintf(s.env.Stderr, "Warning: %s is not on your PATH, so this kubeconfig works only while %s exists.\n", program, command)
	}
	user, err := pluginUser(s.config, command, cluster.ID)
	if err != nil {
		return nil, err
	}
	cacheFor(s, cluster.ID).save(credential) // so that a new role applies at once
	return kubeconfig.Render(credential.Subject+"@"+cluster.Name, issued, user)
}

// clusterCertToFile returns the command that writes a cluster's trust bundle to a file.
func clusterCertToFile(s *session) *cobra.Command {
	c := clusters.objectCommand(s, "cert-to-file", "Write the CA certificates that a cluster trusts to a file", func(ctx context.Context, _ *client.Client, args []string) error {
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if found.Egress.TrustBundle == "" {
			return fmt.Errorf("cluster %s has no certificates of its own; add some with \"pleiad cluster update\"", found.Name)
		}
		return os.WriteFile(args[1], []byte(found.Egress.TrustBundle), 0o644)
	})
	c.Use, c.Args = "cert-to-file ID|NAME FILE", args(2, 2)
	c.Example += " ca.pem"
	return c
}
