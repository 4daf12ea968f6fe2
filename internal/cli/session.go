package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
)

// session holds the state that commands share during one invocation.
type session struct {
	env   Env
	flags struct {
		nonInteractive, yes, detail bool
		output, logFile             string
	}

	// hasBegun is set once a command has accepted its flags and its arguments.
	hasBegun bool

	// Each field depends only on the fields above it.
	log      *commandLog
	out      *printer
	progress *progressDisplay
	prompt   *prompter
	config   *contextFile
	conn     *connection
	scope    *scopeResolver
	tasks    *taskWaiter
}

func newSession(env Env) *session {
	s := &session{
		env:      env,
		log:      &commandLog{},
		out:      &printer{w: env.Stdout},
		progress: &progressDisplay{w: env.Stderr},
		prompt:   &prompter{in: env.Stdin, out: env.Stderr, answerTimeout: pipedAnswerTimeout},
		config:   &contextFile{getenv: env.Getenv},
	}
	s.conn = &connection{progress: s.progress, config: s.config, log: s.log, version: env.Version}
	s.scope = &scopeResolver{config: s.config, conn: s.conn}
	s.tasks = &taskWaiter{conn: s.conn, out: s.out, progress: s.progress, log: s.log}
	return s
}

// outputFormat returns the format that the flags ask for.
func (s *session) outputFormat() (format, error) {
	switch strings.ToLower(s.flags.output) {
	case "":
		if s.flags.nonInteractive {
			return formatBare, nil
		}
		return formatTable, nil
	case "table", "wide":
		return formatTable, nil
	case "json":
		return formatJSON, nil
	case "yaml", "yml":
		return formatYAML, nil
	default:
		return formatTable, usagef("--output must be json, yaml, table or wide (was %q)", s.flags.output)
	}
}

// begin validates and applies the global flags.
func (s *session) begin() (err error) {
	s.hasBegun = true
	f := &s.flags
	if f.detail && (f.nonInteractive || f.output != "") {
		return usagef("--detail cannot be used with --non-interactive or --output")
	}
	if s.out.format, err = s.outputFormat(); err != nil {
		return err
	}
	if err := s.scope.check(); err != nil {
		return err
	}
	s.out.wide = strings.EqualFold(f.output, "wide")
	if size, isTerminal := terminal(s.env.Stdout); isTerminal && !s.out.wide {
		s.out.size = size
	}
	s.progress.quiet = s.out.format != formatTable
	// A program that reads JSON cannot answer questions.
	s.prompt.interactive = !f.nonInteractive && !s.out.format.structured()
	s.prompt.structured, s.prompt.stdout = !f.nonInteractive && !s.prompt.interactive, s.env.Stdout
	s.prompt.assumeYes = f.yes
	if f.logFile != "" {
		if err := s.log.open(f.logFile); err != nil {
			return fmt.Errorf("--log-file: %w", err)
		}
	}
	if f.detail {
		return s.printDetail()
	}
	return nil
}

// close ends the session.
func (s *session) close() {
	s.conn.close()
	s.log.close()
}

func (s *session) printDetail() error {
	c, err := s.config.load()
	if err != nil {
		return err
	}
	s.out.say("Using target '%s'", c.Target)
	for _, chosen := range []struct {
		word string
		ref  *ref
	}{{"tenant", c.Tenant}, {"project", c.Project}} {
		if chosen.ref != nil {
			s.out.say("Using %s '%s'", chosen.word, chosen.ref.Name)
		}
	}
	return nil
}

// run returns the RunE function of a command that calls the API.
func (s *session) run(f func(ctx context.Context, api *client.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		api, err := s.conn.api()
		if err != nil {
			return err
		}
		return f(c.Context(), api, args)
	}
}
