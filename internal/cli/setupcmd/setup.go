package setupcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/wizard"
)

// setup is the command that runs package wizard.
type setup struct {
	*kit.Session
	setupFlags
	setupMachine
	dataDir string
}

// setupMachine is what "setup" learns about this machine before it gives up root.
type setupMachine struct {
	local    *localServer // nil if this machine has no server, or its files cannot be read
	noAccess error        // why the files of this machine's server cannot be read
	noServer error        // where the command has found no server
	caller   string       // name of the user who ran sudo, or ""
}

// SetupResult is what scripts get from "setup".
type SetupResult struct {
	Target     string `json:"target"`
	TenantID   string `json:"tenantId"`
	ProjectID  string `json:"projectId"`
	ClusterID  string `json:"clusterId,omitempty"`
	Kubeconfig string `json:"kubeconfig,omitempty"`

	clusterType string
}

func init() { kit.Register(kit.ForOperators, setupCommand) }

func setupCommand(s *kit.Session) *cobra.Command {
	u := &setup{Session: s}
	c := &cobra.Command{
		Use: "setup", Short: "Set up a new server and its first cluster", Args: kit.Args(0, 0),
		Long: `Set up a new server: its first administrator, a host, a subnet, a node image, a tenant, a
project and a first cluster. The command ends with a kubeconfig for kubectl. It skips what
exists, so you can repeat it after an error or an interruption.

On the server's machine, run it with sudo. It finds the server, reads its token and your files,
and then gives up root: the login and the kubeconfig are yours. On other machines it needs the
setup link that the server printed when it started.

On a terminal it asks for whatever the flags leave open. With --non-interactive it asks nothing,
and checks the flags and the host before it creates anything.`,
		Example: `  sudo pleiad setup
  sudo pleiad setup --non-interactive --admin ada --admin-password-file password \
    --host-address 10.0.0.11:8443 --host-password-file token --image kubernetes.tar`,
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		u.completePlan(c.Flags())
		return u.run(c.Context())
	}
	u.addFlags(s, c)
	dataDirFlag(c, &u.dataDir)
	c.AddCommand(setupLinkCommand(s))
	return c
}

func (u *setup) run(ctx context.Context) error {
	u.Prompt.Interactive = u.Prompt.Attended() // which questions come depends on the server, so a pipe cannot answer them
	defer u.plan.Image.Close()
	if err := u.readInput(); err != nil {
		return err
	}
	login := &setupLogin{
		Session: u.Session, loginChoice: u.loginChoice, setupMachine: u.setupMachine, clusterType: u.plan.Image.ClusterType(),
	}
	files := setupWorkstation{u.Session, u.kubeconfigFile}
	w := wizard.Wizard{
		Terminal:    setupTerminal{u.Prompt, u.Out, u.Env.Stderr},
		Progress:    setupProgress{u.Tasks},
		Login:       login,
		Host:        &setupHost{u.Session, u.host},
		Workstation: files,
	}
	done, err := w.Run(ctx, u.plan)
	if err != nil {
		return err
	}
	result := SetupResult{
		Target: u.Config.Loaded.Target, TenantID: done.TenantID, ProjectID: done.ProjectID,
		ClusterID: done.ClusterID, clusterType: done.ClusterType,
	}
	next, err := files.giveAccess(ctx, login.server.API, &result)
	if err != nil {
		return err
	}
	return u.conclude(result, login.publicURL(), next)
}

// conclude prints the result for a script, or tells a person how to go on.
func (u *setup) conclude(result SetupResult, webPage, next string) error {
	if u.Out.Format == kit.FormatBare {
		fmt.Fprintln(u.Env.Stderr, u.safekeeping())
	}
	if u.Out.Format != kit.FormatTable {
		return kit.PrintObject(u.Out, []kit.Column[SetupResult]{
			{"Cluster", func(r SetupResult) string { return r.ClusterID }},
			{"Project", func(r SetupResult) string { return r.ProjectID }},
			{"Tenant", func(r SetupResult) string { return r.TenantID }},
		}, result)
	}
	u.Out.Say("\nThe setup is complete. The web page is at %s", webPage)
	u.Out.Say("Next:\n  %s", next)
	u.Out.Say("\n%s", u.safekeeping())
	return nil
}

// safekeeping is the last step of the setup. Only the operator knows a safe place, and the key never leaves the server through the API.
func (u *setup) safekeeping() string {
	key := "seal.key in the server's data directory"
	if u.local != nil && u.local.fingerprint == u.Config.Loaded.Fingerprint {
		key = u.local.sealKey
	}
	return `Last, save what you need if the server is lost, in two places away from it:
  1. Copy ` + key + `. No backup opens without this key.
  2. Run "pleiad backup pleiad.backup", and again after changes.`
}

// restoreOnError resets the answers of a step that failed, so that the next attempt asks again.
// The step defers the call.
func restoreOnError[T any](err *error, answers *T, before T) {
	if *err != nil {
		*answers = before
	}
}
