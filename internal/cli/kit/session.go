package kit

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
)

// Session holds the state that commands share during one invocation.
type Session struct {
	Env   Env
	Flags struct {
		NonInteractive, Yes, Detail bool
		Output, LogFile             string
	}

	// HasBegun is set once a command has accepted its flags and its arguments.
	HasBegun bool

	// Each field depends only on the fields above it.
	Log      *commandLog
	Out      *Printer
	Progress *ProgressDisplay
	Prompt   *Prompter
	Config   *ContextFile
	Conn     *connection
	Scope    *scopeResolver
	Tasks    *TaskWaiter
}

func NewSession(env Env) *Session {
	s := &Session{
		Env:      env,
		Log:      &commandLog{},
		Out:      &Printer{W: env.Stdout},
		Progress: &ProgressDisplay{W: env.Stderr},
		Prompt:   &Prompter{in: env.Stdin, Out: env.Stderr, answerTimeout: pipedAnswerTimeout},
		Config:   &ContextFile{getenv: env.Getenv},
	}
	s.Conn = &connection{progress: s.Progress, config: s.Config, log: s.Log, version: env.Version}
	s.Scope = &scopeResolver{config: s.Config, conn: s.Conn}
	s.Tasks = &TaskWaiter{conn: s.Conn, Out: s.Out, Progress: s.Progress, log: s.Log}
	return s
}

// outputFormat returns the format that the flags ask for.
func (s *Session) outputFormat() (format, error) {
	switch strings.ToLower(s.Flags.Output) {
	case "":
		if s.Flags.NonInteractive {
			return FormatBare, nil
		}
		return FormatTable, nil
	case "table", "wide":
		return FormatTable, nil
	case "json":
		return FormatJSON, nil
	case "yaml", "yml":
		return formatYAML, nil
	default:
		return FormatTable, Usagef("--output must be json, yaml, table or wide (was %q)", s.Flags.Output)
	}
}

// Begin validates and applies the global flags.
func (s *Session) Begin() (err error) {
	s.HasBegun = true
	f := &s.Flags
	if f.Detail && (f.NonInteractive || f.Output != "") {
		return Usagef("--detail cannot be used with --non-interactive or --output")
	}
	if s.Out.Format, err = s.outputFormat(); err != nil {
		return err
	}
	if err := s.Scope.Check(); err != nil {
		return err
	}
	s.Out.Wide = strings.EqualFold(f.Output, "wide")
	if size, isTerminal := Terminal(s.Env.Stdout); isTerminal && !s.Out.Wide {
		s.Out.size = size
	}
	s.Progress.Quiet = s.Out.Format != FormatTable
	// A program that reads JSON cannot answer questions.
	s.Prompt.Interactive = !f.NonInteractive && !s.Out.Format.Structured()
	s.Prompt.structured, s.Prompt.stdout = !f.NonInteractive && !s.Prompt.Interactive, s.Env.Stdout
	s.Prompt.AssumeYes = f.Yes
	if f.LogFile != "" {
		if err := s.Log.open(f.LogFile); err != nil {
			return fmt.Errorf("--log-file: %w", err)
		}
	}
	if f.Detail {
		return s.printDetail()
	}
	return nil
}

// Close ends the session.
func (s *Session) Close() {
	s.Conn.Close()
	s.Log.close()
}

func (s *Session) printDetail() error {
	c, err := s.Config.Load()
	if err != nil {
		return err
	}
	s.Out.Say("Using target '%s'", c.Target)
	for _, chosen := range []struct {
		word string
		ref  *Ref
	}{{"tenant", c.Tenant}, {"project", c.Project}} {
		if chosen.ref != nil {
			s.Out.Say("Using %s '%s'", chosen.word, chosen.ref.Name)
		}
	}
	return nil
}

// Run returns the RunE function of a command that calls the API.
func (s *Session) Run(f func(ctx context.Context, api *client.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		api, err := s.Conn.API()
		if err != nil {
			return err
		}
		return f(c.Context(), api, args)
	}
}
