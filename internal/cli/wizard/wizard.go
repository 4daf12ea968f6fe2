package wizard

import (
	"context"
	"io"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/lookup"
	"github.com/pleiad/pleiad/internal/cli/notation"
)

// Wizard sets up a server. All fields are required.
type Wizard struct {
	Terminal    Terminal
	Progress    Progress
	Login       Login
	Host        Host
	Workstation Workstation
}

// Terminal talks to the user.
type Terminal interface {
	// Interactive reports whether a person answers questions.
	Interactive() bool
	// Ask asks for the values that are still empty. If nobody can answer, it uses the fallbacks.
	Ask(questions ...Question) error
	// Pick offers some values, of which the first is the default.
	Pick(heading string, values []string) (string, error)
	// OfferRetry returns nil if the user wants to repeat a failed step, and else the error to end with.
	OfferRetry(failure error) error
	// Say prints a line to standard output, unless the output is for a program.
	Say(format string, args ...any)
	// Hint prints a line to standard error, unless the output is for a program.
	Hint(line string)
	// Warn always prints a line to standard error.
	Warn(line string)
}

// Question asks for the value of a flag that was not given.
type Question struct {
	Flag     string // without the dashes
	Prompt   string
	Value    *string
	Fallback string // used if there is no answer
	Optional bool   // the answer may be empty
}

// Progress shows how long operations advance.
type Progress interface {
	// Await waits for a task, prints its outcome, and returns the id of its object.
	Await(ctx context.Context, task types.Task) (id string, err error)
	// Follow waits for a task, and leaves it to the caller to print the outcome.
	Follow(ctx context.Context, task types.Task, label string) error
	// Meter shows how much of r has been read, until the caller calls done.
	Meter(r io.Reader, label string, size int64) (metered io.Reader, done func())
}

// Login gives the wizard an operator's access to the server.
type Login interface {
	// Connect chooses the server, and logs in if that is possible without a password.
	Connect(ctx context.Context) (*Server, error)
	// MissingPassword reports whether the user named an administrator but gave no password.
	MissingPassword() bool
	// EnsureAdministrator creates the first administrator and logs in, where necessary. It updates
	// the Server that Connect returned. If it fails, it forgets the user's answers.
	EnsureAdministrator(ctx context.Context) error
}

// Server is the server to set up, as the current login sees it.
type Server struct {
	API    *client.Client
	Status *types.SetupStatus // nil until an operator has logged in
}

// SkipText says why a step, such as types.SetupHost, has nothing to do.
func (s *Server) SkipText(step string) string {
	return "Nothing to do: " + notation.OneLine(lookup.SetupStep(s.Status, step).Message)
}

// Host is the host that the user describes with flags and answers.
type Host interface {
	// HasAddress reports whether the user has given the host's address.
	HasAddress() bool
	// Find returns the host among the registered ones, or nil.
	Find(ctx context.Context, api *client.Client, known []types.Host) (*types.Host, error)
	// Check checks the host before it is registered.
	Check(ctx context.Context, api *client.Client) (types.HostReport, error)
	// Register asks for missing settings, registers the host, and waits for the task. If it fails,
	// it forgets the user's answers.
	Register(ctx context.Context, api *client.Client) error
	// OfferTrial reports whether a person wants a trial node.
	OfferTrial() bool
	// Try runs a trial node on a host, and prints what has worked. It asks first if that has a cost.
	Try(ctx context.Context, api *client.Client, host types.Host, spec types.HostTrialSpec) error
}

// Workstation has the user's files on this machine.
type Workstation interface {
	// HomeDir returns the directory that "~" stands for.
	HomeDir() string
	// Scope returns the tenant and the project that commands use. Either may be the zero value.
	Scope() (tenant, project Ref)
	// SetScope stores the tenant and the project for later commands.
	SetScope(tenant, project Ref) error
	// CheckKubeconfig fails if a cluster cannot be added to the user's kubeconfig file.
	CheckKubeconfig() error
}

// Ref identifies an object of the server.
type Ref struct{ ID, Name string }
