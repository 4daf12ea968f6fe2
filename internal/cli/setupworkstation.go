package cli

import (
	"cmp"
	"context"
	"fmt"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/wizard"
)

// setupWorkstation implements wizard.Workstation with the context file and the kubeconfig file.
type setupWorkstation struct {
	*session
	kubeconfigFile string // --kubeconfig
}

func (u setupWorkstation) HomeDir() string {
	return cmp.Or(u.env.Getenv("HOME"), u.env.Getenv("USERPROFILE"))
}

func (u setupWorkstation) Scope() (tenant, project wizard.Ref) {
	c := u.config.loaded
	if c.Tenant != nil {
		tenant = wizard.Ref(*c.Tenant)
	}
	if c.Project != nil {
		project = wizard.Ref(*c.Project)
	}
	return tenant, project
}

func (u setupWorkstation) SetScope(tenant, project wizard.Ref) error {
	c := u.config.loaded
	c.Tenant, c.Project = &ref{tenant.ID, tenant.Name}, &ref{project.ID, project.Name}
	return u.config.saveLoaded()
}

// CheckKubeconfig refuses a file that a kubeconfig cannot be added to.
func (u setupWorkstation) CheckKubeconfig() error {
	file, err := u.kubeconfigPath()
	if err != nil {
		return err
	}
	_, err = readKubeconfig(file)
	return err
}

// kubeconfigPath returns the file that the first cluster's kubeconfig goes into.
func (u setupWorkstation) kubeconfigPath() (string, error) {
	if u.kubeconfigFile != "" {
		return u.kubeconfigFile, nil
	}
	file, err := thisMachine(u.env.Getenv).KubectlFile()
	if err != nil {
		return "", fmt.Errorf("%w; use --kubeconfig", err)
	}
	return file, nil
}

// giveAccess writes the cluster's kubeconfig, and returns the command to try next.
func (u setupWorkstation) giveAccess(ctx context.Context, api *client.Client, result *setupResult) (next string, _ error) {
	if result.ClusterID == "" {
		return "pleiad cluster create --name NAME --type " + result.clusterType, nil
	}
	cluster, err := api.Clusters.Get(ctx, result.ClusterID)
	if err != nil {
		return "", err
	}
	machine := thisMachine(u.env.Getenv)
	switch k, err := kindOf(ctx, api, cluster); {
	case err != nil:
		return "", err
	case !k.Has(types.FeatureKubeconfig):
		return machine.Shell(parentProgram()).Evaluate("pleiad cluster env " + cluster.Name), nil
	}
	file, err := u.kubeconfigPath()
	if err != nil {
		return "", err
	}
	content, err := u.kubeconfig(ctx, api, cluster, breakGlass{})
	if err != nil {
		return "", err
	}
	if err := u.mergeIntoFile(ctx, api, file, cluster, content); err != nil {
		return "", err
	}
	result.Kubeconfig = file
	u.out.say("Added the cluster to %s, as the current context", file)
	if machine.MissingFromPath("kubectl") {
		u.out.say("Install kubectl %s to use it.", cluster.Version)
	}
	if u.kubeconfigFile != "" {
		return fmt.Sprintf(`kubectl --kubeconfig "%s" get nodes`, file), nil
	}
	return "kubectl get nodes", nil
}
