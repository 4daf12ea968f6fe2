package kit

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// Resource describes a noun: how to list, show, find, complete and delete its
// objects. T is the type of an object, C the noun's client.
type Resource[T, C any] struct {
	Noun    string
	Aliases []string
	Short   string // summary in the help
	Example string // name of an object in examples
	Scope   scope
	Client  func(*client.Client) C

	// Ref returns an object's id and the name that people know it by.
	Ref func(T) Ref
	// OtherNames returns further names that an object can be found by; may be nil.
	OtherNames func(T) []string
	// Outdated reports whether an object's other names yield to those of other objects; may be nil.
	Outdated func(T) bool
	// Columns are shown in lists, Details for a single object. Details defaults to Columns.
	Columns, Details []Column[T]
	// Scripted replaces the values of some columns, by title, in the output for scripts.
	Scripted map[string]func(T) string
	// Name is inserted as the second column, but only in human-readable output, because scripts
	// rely on column positions.
	Name *Column[T]
	// Optional columns are appended in human-readable output, unless they are empty.
	Optional []Column[T]
	// People is how they see lists.
	People     Listing[T]
	Everywhere Everywhere[T]
	// ForPeople are appended to the details in human-readable output.
	ForPeople []Column[T]
	// Verdict is the zero value if the noun has no health.
	Verdict Verdict[T]
	// State returns an object's state, for the totals below the table; may be nil.
	State func(T) string

	// List returns all objects, or those of a tenant or project.
	List func(c C, ctx context.Context, parent string) ([]T, error)
	Get  func(c C, ctx context.Context, id string) (*T, error)
	// Remove and Tasks are nil if the noun has no such command.
	Remove func(c C, ctx context.Context, id string) (*types.Task, error)
	Tasks  func(c C, ctx context.Context, id string, filters ...client.Filter) ([]types.Task, error)
	// Loss ends the question if a deletion destroys what none of Photon's could; may be nil.
	Loss func() string
	// AskMore follows that question; may be nil.
	AskMore func(ctx context.Context, id string) error
	// Protect is nil if the noun has no deletion protection.
	Protect func(c C, ctx context.Context, id string, on bool) (*types.Task, error)
}

// All adapts the list method of a noun that belongs to no tenant or project.
func All[T, C any](list func(C, context.Context) ([]T, error)) func(C, context.Context, string) ([]T, error) {
	return func(c C, ctx context.Context, _ string) ([]T, error) { return list(c, ctx) }
}

// Text returns the noun as people write it.
func (r Resource[T, C]) Text() string {
	if r.Noun == "vm" {
		return "VM"
	}
	if r.Noun == "deleted" {
		return "deleted object"
	}
	return strings.ReplaceAll(r.Noun, "-", " ")
}

// One returns the noun with its article.
func (r Resource[T, C]) One() string {
	if strings.ContainsAny(r.Noun[:1], "aeio") {
		return "an " + r.Text()
	}
	return "a " + r.Text()
}

// Command returns the noun's command. It contains the common subcommands plus those passed in,
// which replace common ones of the same name.
func (r Resource[T, C]) Command(s *Session, more ...*cobra.Command) *cobra.Command {
	common := []*cobra.Command{r.ListCommand(s), r.showCommand(s)}
	if r.Remove != nil {
		common = append(common, r.DeleteCommand(s))
	}
	if r.Protect != nil {
		common = append(common, protectionCommands(s, r)...)
	}
	if r.Tasks != nil {
		common = append(common, r.tasksCommand(s))
	}
	common = slices.DeleteFunc(common, func(c *cobra.Command) bool {
		return slices.ContainsFunc(more, func(m *cobra.Command) bool { return m.Name() == c.Name() })
	})
	c := GroupCommand(r.Noun, r.Short, append(common, more...)...)
	c.Aliases = r.Aliases
	return c
}

// parent returns the id of the tenant or project whose objects are listed, or "".
func (r Resource[T, C]) parent(ctx context.Context, s *Session) (string, error) {
	var parent Ref
	var err error
	switch r.Scope {
	case InTenant:
		parent, err = s.Scope.Tenant(ctx)
	case InProject:
		parent, err = s.Scope.Project(ctx)
	}
	return parent.ID, err
}

// ListAll returns the objects of the current tenant or project, or all that the user may see.
func (r Resource[T, C]) ListAll(ctx context.Context, s *Session) ([]T, error) {
	api, err := s.Conn.API()
	if err != nil {
		return nil, err
	}
	if r.isEverywhere(s) {
		return r.Everywhere.list(ctx, api)
	}
	parent, err := r.parent(ctx, s)
	if err != nil {
		return nil, err
	}
	return r.List(r.Client(api), ctx, parent)
}

func (r Resource[T, C]) ListCommand(s *Session) *cobra.Command {
	var name string
	var summary bool
	c := &cobra.Command{
		Use: "list", Short: "List " + r.Text() + "s", Args: Args(0, 0), Example: "  pleiad " + r.Noun + " list",
		RunE: s.Run(func(ctx context.Context, _ *client.Client, _ []string) error {
			items, err := r.ListAll(ctx, s)
			if err != nil {
				return err
			}
			if name != "" {
				items = WithName(items, name, r.Names)
			}
			if summary {
				return printSummary(s.Out, items, r.State)
			}
			return r.PrintAll(ctx, s, items)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "list only objects with this `NAME`")
	if r.State != nil {
		c.Flags().BoolVarP(&summary, "summary", "s", false, "print only the number of objects in each state")
	}
	s.Scope.AddFlags(c, r.Scope)
	if r.Everywhere.Kind != "" {
		s.Scope.AddEverywhereFlag(c)
	}
	return c
}

// Print prints the details of an object.
func (r Resource[T, C]) Print(ctx context.Context, s *Session, v T) error {
	details := r.Details
	if details == nil {
		details = r.Columns
	}
	if s.Out.Format != FormatTable {
		return PrintObject(s.Out, r.forOutput(s.Out, details, v), v)
	}

	api, err := s.Conn.API()
	if err != nil {
		return err
	}
	details = r.forOutput(s.Out, r.Verdict.addTo(slices.Concat(details, r.ForPeople), v), v)
	return PrintObject(s.Out, withNames(NewDirectory(ctx, api), details), v)
}

// forOutput adapts columns to the output format. People get the name column, unless it is
// empty for all items.
func (r Resource[T, C]) forOutput(p *Printer, columns []Column[T], items ...T) []Column[T] {
	if p.Format == FormatBare {
		columns = slices.Clone(columns)
		for i, c := range columns {
			if value := r.Scripted[c.Title]; value != nil {
				columns[i].Value = value
			}
		}
	}
	for _, c := range r.Optional {
		if p.Format == FormatTable && slices.ContainsFunc(items, func(v T) bool { return c.Value(v) != "" }) {
			columns = append(slices.Clip(columns), c)
		}
	}
	if r.Name == nil || p.Format != FormatTable || !slices.ContainsFunc(items, func(v T) bool { return r.Name.Value(v) != "" }) {
		return columns
	}
	return slices.Insert(slices.Clone(columns), 1, *r.Name)
}

func (r Resource[T, C]) showCommand(s *Session) *cobra.Command {
	return r.ObjectCommand(s, "show", "Show "+r.One(), func(ctx context.Context, _ *client.Client, args []string) error {
		v, err := r.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		return r.Print(ctx, s, *v)
	})
}

func (r Resource[T, C]) tasksCommand(s *Session) *cobra.Command {
	var state, kind string
	c := r.ObjectCommand(s, "tasks", "List the tasks of "+r.One(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		all, err := r.Tasks(r.Client(api), ctx, found.ID, client.Filter{Field: "state", Value: state}, client.Filter{Field: "kind", Value: kind})
		if err != nil {
			return err
		}
		return Tasks.PrintAll(ctx, s, all)
	})
	TaskStateFlag(c, &state)
	if r.Noun == "project" { // its tasks include those of the objects in it
		c.Flags().StringVarP(&kind, "kind", "k", "", "list only tasks of objects of this `KIND`")
	}
	return c
}

func (r Resource[T, C]) DeleteCommand(s *Session) *cobra.Command {
	return r.ObjectCommand(s, "delete", "Delete "+r.One(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		task, err := r.delete(ctx, s, api, found)
		if err != nil {
			return err
		}
		if err := s.Config.forget(found.ID); err != nil {
			return err
		}
		return s.Tasks.Finish(ctx, task, found.Name)
	})
}

func (r Resource[T, C]) delete(ctx context.Context, s *Session, api *client.Client, found Ref) (*types.Task, error) {
	d := Destructive{"delete " + r.Text() + " " + found.String(), func(api *client.Client) (*types.Task, error) {
		return r.Remove(r.Client(api), ctx, found.ID)
	}}
	ask := s.Prompt.confirmDeletion
	if r.Loss != nil && r.Loss() != "" {
		d.Action, ask = d.Action+" "+r.Loss(), s.Prompt.ConfirmDataLoss
	}

	if r.AskMore == nil {
		return d.After(ctx, s, api, ask)
	}
	return d.After(ctx, s, api, func(action string) error {
		if err := ask(action); err != nil {
			return err
		}
		return r.AskMore(ctx, found.ID)
	})
}

// ObjectCommand returns a command that has one argument, the object.
func (r Resource[T, C]) ObjectCommand(
	s *Session, name, short string, run func(context.Context, *client.Client, []string) error,
) *cobra.Command {
	c := r.UnscopedCommand(s, name, short, run)
	s.Scope.AddFlags(c, r.Scope)
	return c
}

// UnscopedCommand is ObjectCommand without --tenant and --project. In a few Photon commands,
// -t and -p mean something else.
func (r Resource[T, C]) UnscopedCommand(
	s *Session, name, short string, run func(context.Context, *client.Client, []string) error,
) *cobra.Command {
	return &cobra.Command{
		Use: name + " ID|NAME", Short: short, Args: Args(1, 1), ValidArgsFunction: r.Complete(s),
		Example: fmt.Sprintf("  pleiad %s %s %s", r.Noun, name, r.Example),
		RunE:    s.Run(run),
	}
}

// Action returns a command that starts a task for an object and waits for it.
func (r Resource[T, C]) Action(s *Session, name, short string, start func(C, context.Context, string) (*types.Task, error)) *cobra.Command {
	return r.ObjectCommand(s, name, short, func(ctx context.Context, api *client.Client, args []string) error {
		return r.Change(ctx, s, args[0], func(id string) (*types.Task, error) { return start(r.Client(api), ctx, id) })
	})
}

// Change starts a task for the object with the given id or name, and waits for it.
func (r Resource[T, C]) Change(ctx context.Context, s *Session, wanted string, start func(id string) (*types.Task, error)) error {
	found, err := r.Resolve(ctx, s, wanted)
	if err != nil {
		return err
	}
	task, err := start(found.ID)
	if err != nil {
		return err
	}
	return s.Tasks.Finish(ctx, task, found.Name)
}

// Names returns the names that an object can be found by.
func (r Resource[T, C]) Names(v T) []string {
	if r.OtherNames == nil {
		return []string{r.Ref(v).Name}
	}
	return append([]string{r.Ref(v).Name}, r.OtherNames(v)...)
}

// pick returns the one object that has the given id or name.
func (r Resource[T, C]) pick(wanted string, all []T) (Ref, error) {
	id := CanonicalID(wanted)
	if i := slices.IndexFunc(all, func(v T) bool { return r.Ref(v).ID == id }); i >= 0 {
		return r.Ref(all[i]), nil
	}
	var found, outdated []Ref
	for _, item := range WithName(all, wanted, r.Names) {
		if !strings.EqualFold(r.Ref(item).Name, wanted) && r.Outdated != nil && r.Outdated(item) {
			outdated = append(outdated, r.Ref(item))
		} else {
			found = append(found, r.Ref(item))
		}
	}
	if len(found) == 0 {
		found = outdated
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		if meant, found := similarName(wanted, Mapped(all, func(v T) string { return r.Ref(v).Name })); found {
			return Ref{}, fmt.Errorf("there is no %s %q; did you mean %q?", r.Text(), wanted, meant)
		}
		return Ref{}, fmt.Errorf("there is no %s %q; list them with \"pleiad %s list\"", r.Text(), wanted, r.Noun)
	default:
		ids := make([]string, len(found))
		for i, f := range found {
			ids[i] = f.ID
		}
		return Ref{}, fmt.Errorf("%d %ss are named %q; use an id instead: %s", len(found), r.Text(), wanted, strings.Join(ids, ", "))
	}
}

// CanonicalID returns a UUID in lower case, and other text as it is.
func CanonicalID(text string) string {
	if uuid.Validate(text) == nil {
		return strings.ToLower(text)
	}
	return text
}

// Resolve returns the object with the given id or name. It does not look up an id,
// because the server reports an unknown one anyway.
func (r Resource[T, C]) Resolve(ctx context.Context, s *Session, wanted string) (Ref, error) {
	if uuid.Validate(wanted) == nil {
		return Ref{ID: CanonicalID(wanted)}, nil
	}
	all, err := r.ListAll(ctx, s)
	if err != nil {
		return Ref{}, err
	}
	return r.pick(wanted, all)
}

// Find returns the details of the object with the given id or name.
func (r Resource[T, C]) Find(ctx context.Context, s *Session, wanted string) (*T, error) {
	found, err := r.Resolve(ctx, s, wanted)
	if err != nil {
		return nil, err
	}
	api, err := s.Conn.API()
	if err != nil {
		return nil, err
	}
	return r.Get(r.Client(api), ctx, found.ID)
}

// CompletionTimeout is how long the shell waits for names.
const CompletionTimeout = 2 * time.Second

// Complete completes the first argument with the names and ids of objects.
func (r Resource[T, C]) Complete(s *Session) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, cancel := context.WithTimeout(c.Context(), CompletionTimeout)
		defer cancel()
		all, err := r.ListAll(ctx, s)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		var words []cobra.Completion
		for _, item := range all {
			found := r.Ref(item)
			if found.Name != "" {
				words = append(words, cobra.CompletionWithDesc(found.Name, found.ID))
			}
			words = append(words, cobra.CompletionWithDesc(found.ID, found.Name))
		}
		return words, cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteSupported completes a value from one of the lists of what the server supports.
func CompleteSupported(s *Session, list func(*types.Info) []string) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(c.Context(), CompletionTimeout)
		defer cancel()
		api, err := s.Conn.API()
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		info, err := api.System.Version(ctx)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return list(info), cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteFlag completes the value of a flag with the names and ids of objects.
func (r Resource[T, C]) CompleteFlag(s *Session, c *cobra.Command, flag string) {
	complete := r.Complete(s)
	Must(c.RegisterFlagCompletionFunc(flag, func(c *cobra.Command, _ []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return complete(c, nil, word) // the command's arguments do not matter
	}))
}

// Finish waits for a task that creates or changes an object. Programs get the
// object instead of the task.
func (r Resource[T, C]) Finish(ctx context.Context, s *Session, task *types.Task, label string) error {
	if !s.Out.Format.Structured() {
		return s.Tasks.Finish(ctx, task, label)
	}
	done, err := s.Tasks.Follow(ctx, *task, label)
	if err != nil {
		return err
	}
	api, err := s.Conn.API()
	if err != nil {
		return err
	}
	v, err := r.Get(r.Client(api), ctx, done.Entity.ID)
	if err != nil {
		return err
	}
	return s.Out.PrintDocument(v)
}

// OptionalID returns the id of the object that a flag names, or "" if the flag is empty.
func (r Resource[T, C]) OptionalID(ctx context.Context, s *Session, name string) (string, error) {
	if name == "" {
		return "", nil
	}
	found, err := r.Resolve(ctx, s, name)
	return found.ID, err
}
