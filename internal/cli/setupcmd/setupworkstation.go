package setupcmd

import (
	"cmp"
	"context"
	"fmt"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/wizard"
)

// setupWorkstation implements wizard.Workstation with the context file and the kubeconfig file.
type setupWorkstation struct {
	*kit.Session
	kubeconfigFile string // --kubeconfig
}

func (u setupWorkstation) HomeDir() string {
	return cmp.Or(u.Env.Getenv("HOME"), u.Env.Getenv("USERPROFILE"))
}

func (u setupWorkstation) Scope() (tenant, project wizard.Ref) {
	c := u.Config.Loaded
	if c.Tenant != nil {
		tenant = wizard.Ref(*c.Tenant)
	}
	if c.Project != nil {
		project = wizard.Ref(*c.Project)
	}
	return tenant, project
}

func (u setupWorkstation) SetScope(tenant, project wizard.Ref) error {
	c := u.Config.Loaded
	c.Tenant, c.Project = &kit.Ref{ID: tenant.ID, Name: tenant.Name}, &kit.Ref{ID: project.ID, Name: project.Name}
	return u.Config.SaveLoaded()
}

// CheckKubeconfig refuses a file that a kubeconfig cannot be added to.
func (u setupWorkstation) CheckKubeconfig() error {
	file, err := u.kubeconfigPath()
	if err != nil {
		return err
	}
	_, err = clustercmd.ReadKubeconfig(file)
	return err
}

// kubeconfigPath returns the file that the first cluster's kubeconfig goes into.
func (u setupWorkstation) kubeconfigPath() (string, error) {
	if u.kubeconfigFile != "" {
		return u.kubeconfigFile, nil
	}
	file, err := kit.ThisMachine(u.Env.Getenv).KubectlFile()
	if err != nil {
		return "", fmt.Errorf("%w; use --kubeconfig", err)
	}
	return file, nil
}

// giveAccess writes the cluster's kubeconfig, and returns the command to try next.
func (u setupWorkstation) giveAccess(ctx context.Context, api *client.Client, result *SetupResult) (next string, _ error) {
	if result.ClusterID == "" {
		return "pleiad cluster create --name NAME --type " + result.clusterType, nil
	}
	cluster, err := api.Clusters.Get(ctx, result.ClusterID)
	if err != nil {
		return "", err
	}
	machine := kit.ThisMachine(u.Env.Getenv)
	switch k, err := clustercmd.KindOf(ctx, api, cluster); {
	case err != nil:
		return "", err
	case !k.Has(types.FeatureKubeconfig):
		return machine.Shell(kit.ParentProgram()).Evaluate("pleiad cluster env " + cluster.Name), nil
	}
	file, err := u.kubeconfigPath()
	if err != nil {
		return "", err
	}
	content, err := clustercmd.KubeconfigOf(ctx, u.Session, api, cluster, clustercmd.BreakGlass{})
	if err != nil {
		return "", err
	}
	if err := clustercmd.MergeIntoFile(ctx, u.Session, api, file, cluster, content); err != nil {
		return "", err
	}
	result.Kubeconfig = file
	u.Out.Say("Added the cluster to %s, as the current context", file)
	if machine.MissingFromPath("kubectl") {
		u.Out.Say("Install kubectl %s to use it.", cluster.Version)
	}
	if u.kubeconfigFile != "" {
		return fmt.Sprintf(`kubectl --kubeconfig "%s" get nodes`, file), nil
	}
	return "kubectl get nodes", nil
}
