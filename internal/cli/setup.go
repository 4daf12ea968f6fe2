package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/client"
	"github.com/pleiad/pleiad/internal/model"
)

// setup leads from a new server to a first cluster. Each step looks at what the server has, and
// creates only what is missing.
type setup struct {
	*session
	setupFlags
	given func(flag string) bool

	local    *localServer // nil if this machine has no server, or its files cannot be read
	noAccess error        // why the files of this machine's server cannot be read
	caller   string       // name of the user who ran sudo, or ""
	api      *client.Client
	status   *model.SetupStatus // nil until the login
	result   setupResult
}

// setupResult is what scripts get from "setup".
type setupResult struct {
	Target     string `json:"target"`
	TenantID   string `json:"tenantId"`
	ProjectID  string `json:"projectId"`
	ClusterID  string `json:"clusterId,omitempty"`
	Kubeconfig string `json:"kubeconfig,omitempty"`

	subnetID string // empty if the default subnet applies
	image    *model.Image
}

func init() { register(forOperators, setupCommand) }

func setupCommand(s *session) *cobra.Command {
	u := &setup{session: s}
	c := &cobra.Command{
		Use: "setup", Short: "Set up a new server and its first cluster", Args: args(0, 0),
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
		u.given = c.Flags().Changed
		return u.run(c.Context())
	}
	u.addFlags(s, c)
	c.AddCommand(setupLinkCommand(s))
	return c
}

func (u *setup) run(ctx context.Context) error {
	u.prompt.interactive = u.prompt.attended() // which questions come depends on the server, so a pipe cannot answer them
	defer u.image.close()
	if err := u.readInput(); err != nil {
		return err
	}
	if err := (loginStep{u}).connect(ctx); err != nil {
		return err
	}
	if err := u.checkPlan(ctx); err != nil {
		return err
	}
	steps := []struct {
		title string
		run   func(context.Context) error
	}{
		{"Administrator", loginStep{u}.ensureAdministrator},
		{"Host", hostStep{u}.ensureHost},
		{"Subnet", subnetStep{u}.ensureSubnet},
		{"Node image", imageStep{u}.ensureImage},
		{"Tenant and project", projectStep{u}.ensureProject},
		{"Cluster", clusterStep{u}.ensureCluster},
	}
	for i, step := range steps {
		u.out.say("\n[%d/%d] %s", i+1, len(steps), step.title)
		if err := u.attempt(ctx, step.run); err != nil {
			if i > 0 && u.out.format == formatTable {
				fmt.Fprintln(u.env.Stderr, `The setup has stopped. What it has created stays; "pleiad setup" continues from here.`)
			}
			return err
		}
	}
	return u.conclude(ctx)
}

// attempt runs a step. If it fails, a person can repeat it with other answers.
func (u *setup) attempt(ctx context.Context, step func(context.Context) error) error {
	for before := u.setupFlags; ; u.setupFlags = before {
		err := u.refresh(ctx)
		if err == nil {
			err = step(ctx)
		}
		if err == nil || !u.prompt.interactive || errors.Is(err, errInterrupted) {
			return err
		}
		d := describeError(err)
		d.write(u.env.Stderr)
		const question = "Try again [y/n]? "
		if again, unanswered := u.prompt.yesNo(question, question); unanswered != nil || !again {
			return errors.New("the setup is not complete")
		}
	}
}

// refresh asks the server what is missing, unless there is no login yet.
func (u *setup) refresh(ctx context.Context) error {
	if u.status == nil {
		return nil
	}
	status, err := u.api.SetupStatus(ctx, u.clusterType())
	if err == nil {
		u.status = status
	}
	return err
}

func (u *setup) done(step string) bool { return stepOf(u.status, step).Done }

// skip says why a step has nothing to do.
func (u *setup) skip(step string) error {
	u.out.say("Nothing to do: %s", oneLine(stepOf(u.status, step).Message))
	return nil
}

// blocked returns the error for a step that is not done although its object exists.
func (u *setup) blocked(id string) error {
	step := stepOf(u.status, id)
	if step.Command != "" {
		step.Action = "run " + step.Command
	}
	return withAction(errors.New(oneLine(step.Message)), step.Action)
}

// await waits for the task that a call returned, and returns the id of its object.
func (u *setup) await(ctx context.Context, task *model.Task, err error) (string, error) {
	if err != nil {
		return "", err
	}
	done, err := u.tasks.follow(ctx, *task, task.EntityName)
	if err != nil {
		return "", err
	}
	u.out.say("%s", outcomeText(done))
	return done.Entity.ID, nil
}

// awaitEarlier waits for the tasks of an operation that an interrupted setup has left running.
func (u *setup) awaitEarlier(ctx context.Context, operation string) error {
	for _, state := range []model.TaskState{model.TaskQueued, model.TaskStarted} {
		running, err := u.api.Tasks.List(ctx, client.Filter{Field: "state", Value: string(state)})
		if err != nil {
			return err
		}
		for _, task := range running {
			if task.Operation != operation {
				continue
			}
			if _, err := u.await(ctx, &task, nil); err != nil {
				return err
			}
		}
	}
	return u.refresh(ctx)
}

// conclude writes the kubeconfig, and says how to go on.
func (u *setup) conclude(ctx context.Context) error {
	next, err := u.giveAccess(ctx)
	if err != nil {
		return err
	}
	u.result.Target = u.config.loaded.Target
	if u.out.format != formatTable {
		return printObject(u.out, []column[setupResult]{
			{"Cluster", func(r setupResult) string { return r.ClusterID }},
			{"Project", func(r setupResult) string { return r.ProjectID }},
			{"Tenant", func(r setupResult) string { return r.TenantID }},
		}, u.result)
	}
	u.out.say("\nThe setup is complete. The web page is at %s", u.publicURL())
	u.out.say("Next:\n  %s", next)
	return nil
}
