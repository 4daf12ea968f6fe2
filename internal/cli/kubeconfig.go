package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/client"
)

func clusterKubeconfig(s *session) *cobra.Command {
	var file string
	var merge bool
	c := clusters.objectCommand(s, "kubeconfig", "Get the kubeconfig of a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := clusters.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		content, err := api.Clusters.Kubeconfig(ctx, found.ID)
		if err != nil {
			return err
		}
		if !merge && file == "" {
			_, err := s.out.w.Write(content)
			return err
		}
		if file == "" {
			if file, err = kubectlFile(s.env.Getenv); err != nil {
				return err
			}
		}
		if merge {
			old, err := os.ReadFile(file)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			if content, err = mergeKubeconfig(old, content); err != nil {
				return fmt.Errorf("%s: %w", file, err)
			}
		}
		if err := writeSecret(file, content); err != nil {
			return err
		}
		s.out.say("Wrote %s", file)
		return nil
	})
	c.Long = `Get the kubeconfig of a cluster. It is a secret: it gives full control of the cluster.

By default it is printed. --merge adds it to the file that kubectl uses: the first one in
KUBECONFIG, or ~/.kube/config. Other clusters in that file are kept.`
	c.Example = `  pleiad cluster kubeconfig demo --merge
  pleiad cluster kubeconfig demo --file demo.kubeconfig`
	c.Flags().BoolVar(&merge, "merge", false, "add the kubeconfig to the file that kubectl uses, and make it the current context")
	c.Flags().StringVarP(&file, "file", "f", "", "`FILE` to write, readable only by you")
	return c
}

// kubectlFile returns the file that kubectl writes to.
func kubectlFile(getenv func(string) string) (string, error) {
	for _, path := range filepath.SplitList(getenv("KUBECONFIG")) {
		if path != "" {
			return path, nil
		}
	}
	home := getenv("HOME")
	if home == "" {
		return "", errors.New("neither KUBECONFIG nor HOME is set; use --file")
	}
	return filepath.Join(home, ".kube", "config"), nil
}

// mergeKubeconfig adds the clusters, users and contexts of added to old and makes
// added's context the current one. Entries of the same name are replaced, and
// everything else in old is kept. Users are renamed after their contexts, because
// the administrators of all clusters have the same name.
func mergeKubeconfig(old, added []byte) ([]byte, error) {
	into, from := map[string]any{}, map[string]any{}
	if err := yaml.Unmarshal(old, &into); err != nil {
		return nil, fmt.Errorf("not a kubeconfig: %w", err)
	}
	if err := yaml.Unmarshal(added, &from); err != nil {
		return nil, fmt.Errorf("decode the server's kubeconfig: %w", err)
	}
	if into == nil { // an empty file
		into = map[string]any{}
	}
	renameUsers(from)
	for key, value := range from {
		list, isList := value.([]any)
		if !isList {
			into[key] = value // apiVersion, kind, current-context, preferences
			continue
		}
		existing, _ := into[key].([]any)
		var kept []any
		for _, entry := range existing {
			if !hasName(list, nameOf(entry)) {
				kept = append(kept, entry)
			}
		}
		into[key] = append(kept, list...)
	}
	return yaml.Marshal(into)
}

// renameUsers renames the user of each context after the context.
func renameUsers(kubeconfig map[string]any) {
	names := map[string]string{}
	contexts, _ := kubeconfig["contexts"].([]any)
	for _, entry := range contexts {
		m, _ := entry.(map[string]any)
		inner, _ := m["context"].(map[string]any)
		if user, _ := inner["user"].(string); user != "" {
			names[user] = nameOf(entry)
			inner["user"] = nameOf(entry)
		}
	}
	users, _ := kubeconfig["users"].([]any)
	for _, entry := range users {
		if name, ok := names[nameOf(entry)]; ok {
			entry.(map[string]any)["name"] = name
		}
	}
}

func nameOf(entry any) string {
	m, _ := entry.(map[string]any)
	name, _ := m["name"].(string)
	return name
}

func hasName(list []any, name string) bool {
	for _, entry := range list {
		if nameOf(entry) == name {
			return true
		}
	}
	return false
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
