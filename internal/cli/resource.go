package cli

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

// resource describes a noun: how to list, show, find, complete and delete its
// objects. T is the type of an object, C the noun's client.
type resource[T, C any] struct {
	noun    string
	aliases []string
	short   string // summary in the help
	example string // name of an object in examples
	scope   scope
	client  func(*client.Client) C

	// ref returns an object's id and the name that people know it by.
	ref func(T) ref
	// otherNames returns further names that an object can be found by; may be nil.
	otherNames func(T) []string
	// outdated reports whether an object's other names yield to those of other objects; may be nil.
	outdated func(T) bool
	// columns are shown in lists, details for a single object. details defaults to columns.
	columns, details []column[T]
	// scripted replaces the values of some columns, by title, in the output for scripts.
	scripted map[string]func(T) string
	// name is inserted as the second column, but only in human-readable output, because scripts
	// rely on column positions.
	name *column[T]
	// optional columns are appended in human-readable output, unless they are empty.
	optional []column[T]
	// people is how they see lists.
	people     listing[T]
	everywhere everywhere[T]
	// forPeople are appended to the details in human-readable output.
	forPeople []column[T]
	// verdict is the zero value if the noun has no health.
	verdict verdict[T]
	// state returns an object's state, for the totals below the table; may be nil.
	state func(T) string

	// list returns all objects, or those of a tenant or project.
	list func(c C, ctx context.Context, parent string) ([]T, error)
	get  func(c C, ctx context.Context, id string) (*T, error)
	// remove and tasks are nil if the noun has no such command.
	remove func(c C, ctx context.Context, id string) (*types.Task, error)
	tasks  func(c C, ctx context.Context, id string, filters ...client.Filter) ([]types.Task, error)
	// loss ends the question if a deletion destroys what none of Photon's could; may be nil.
	loss func() string
	// askMore follows that question; may be nil.
	askMore func(ctx context.Context, id string) error
	// protect is nil if the noun has no deletion protection.
	protect func(c C, ctx context.Context, id string, on bool) (*types.Task, error)
}

// all adapts the list method of a noun that belongs to no tenant or project.
func all[T, C any](list func(C, context.Context) ([]T, error)) func(C, context.Context, string) ([]T, error) {
	return func(c C, ctx context.Context, _ string) ([]T, error) { return list(c, ctx) }
}

// text returns the noun as people write it.
func (r resource[T, C]) text() string {
	if r.noun == "vm" {
		return "VM"
	}
	if r.noun == "deleted" {
		return "deleted object"
	}
	return strings.ReplaceAll(r.noun, "-", " ")
}

// one returns the noun with its article.
func (r resource[T, C]) one() string {
	if strings.ContainsAny(r.noun[:1], "aeio") {
		return "an " + r.text()
	}
	return "a " + r.text()
}

// command returns the noun's command. It contains the common subcommands plus those passed in,
// which replace common ones of the same name.
func (r resource[T, C]) command(s *session, more ...*cobra.Command) *cobra.Command {
	common := []*cobra.Command{r.listCommand(s), r.showCommand(s)}
	if r.remove != nil {
		common = append(common, r.deleteCommand(s))
	}
	if r.protect != nil {
		common = append(common, protectionCommands(s, r)...)
	}
	if r.tasks != nil {
		common = append(common, r.tasksCommand(s))
	}
	common = slices.DeleteFunc(common, func(c *cobra.Command) bool {
		return slices.ContainsFunc(more, func(m *cobra.Command) bool { return m.Name() == c.Name() })
	})
	c := groupCommand(r.noun, r.short, append(common, more...)...)
	c.Aliases = r.aliases
	return c
}

// parent returns the id of the tenant or project whose objects are listed, or "".
func (r resource[T, C]) parent(ctx context.Context, s *session) (string, error) {
	var parent ref
	var err error
	switch r.scope {
	case inTenant:
		parent, err = s.scope.tenant(ctx)
	case inProject:
		parent, err = s.scope.project(ctx)
	}
	return parent.ID, err
}

// listAll returns the objects of the current tenant or project, or all that the user may see.
func (r resource[T, C]) listAll(ctx context.Context, s *session) ([]T, error) {
	api, err := s.conn.api()
	if err != nil {
		return nil, err
	}
	if r.isEverywhere(s) {
		return r.everywhere.list(ctx, api)
	}
	parent, err := r.parent(ctx, s)
	if err != nil {
		return nil, err
	}
	return r.list(r.client(api), ctx, parent)
}

func (r resource[T, C]) listCommand(s *session) *cobra.Command {
	var name string
	var summary bool
	c := &cobra.Command{
		Use: "list", Short: "List " + r.text() + "s", Args: args(0, 0), Example: "  pleiad " + r.noun + " list",
		RunE: s.run(func(ctx context.Context, _ *client.Client, _ []string) error {
			items, err := r.listAll(ctx, s)
			if err != nil {
				return err
			}
			if name != "" {
				items = withName(items, name, r.names)
			}
			if summary {
				return printSummary(s.out, items, r.state)
			}
			return r.printAll(ctx, s, items)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "list only objects with this `NAME`")
	if r.state != nil {
		c.Flags().BoolVarP(&summary, "summary", "s", false, "print only the number of objects in each state")
	}
	s.scope.addFlags(c, r.scope)
	if r.everywhere.kind != "" {
		s.scope.addEverywhereFlag(c)
	}
	return c
}

// print prints the details of an object.
func (r resource[T, C]) print(ctx context.Context, s *session, v T) error {
	details := r.details
	if details == nil {
		details = r.columns
	}
	if s.out.format != formatTable {
		return printObject(s.out, r.forOutput(s.out, details, v), v)
	}

	api, err := s.conn.api()
	if err != nil {
		return err
	}
	details = r.forOutput(s.out, r.verdict.addTo(slices.Concat(details, r.forPeople), v), v)
	return printObject(s.out, withNames(newDirectory(ctx, api), details), v)
}

// forOutput adapts columns to the output format. People get the name column, unless it is
// empty for all items.
func (r resource[T, C]) forOutput(p *printer, columns []column[T], items ...T) []column[T] {
	if p.format == formatBare {
		columns = slices.Clone(columns)
		for i, c := range columns {
			if value := r.scripted[c.title]; value != nil {
				columns[i].value = value
			}
		}
	}
	for _, c := range r.optional {
		if p.format == formatTable && slices.ContainsFunc(items, func(v T) bool { return c.value(v) != "" }) {
			columns = append(slices.Clip(columns), c)
		}
	}
	if r.name == nil || p.format != formatTable || !slices.ContainsFunc(items, func(v T) bool { return r.name.value(v) != "" }) {
		return columns
	}
	return slices.Insert(slices.Clone(columns), 1, *r.name)
}

func (r resource[T, C]) showCommand(s *session) *cobra.Command {
	return r.objectCommand(s, "show", "Show "+r.one(), func(ctx context.Context, _ *client.Client, args []string) error {
		v, err := r.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		return r.print(ctx, s, *v)
	})
}

func (r resource[T, C]) tasksCommand(s *session) *cobra.Command {
	var state, kind string
	c := r.objectCommand(s, "tasks", "List the tasks of "+r.one(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		all, err := r.tasks(r.client(api), ctx, found.ID, client.Filter{Field: "state", Value: state}, client.Filter{Field: "kind", Value: kind})
		if err != nil {
			return err
		}
		return tasks.printAll(ctx, s, all)
	})
	taskStateFlag(c, &state)
	if r.noun == "project" { // its tasks include those of the objects in it
		c.Flags().StringVarP(&kind, "kind", "k", "", "list only tasks of objects of this `KIND`")
	}
	return c
}

func (r resource[T, C]) deleteCommand(s *session) *cobra.Command {
	return r.objectCommand(s, "delete", "Delete "+r.one(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		task, err := r.delete(ctx, s, api, found)
		if err != nil {
			return err
		}
		if err := s.config.forget(found.ID); err != nil {
			return err
		}
		return s.tasks.finish(ctx, task, found.Name)
	})
}

func (r resource[T, C]) delete(ctx context.Context, s *session, api *client.Client, found ref) (*types.Task, error) {
	d := destructive{"delete " + r.text() + " " + found.String(), func(api *client.Client) (*types.Task, error) {
		return r.remove(r.client(api), ctx, found.ID)
	}}
	ask := s.prompt.confirmDeletion
	if r.loss != nil && r.loss() != "" {
		d.action, ask = d.action+" "+r.loss(), s.prompt.confirmDataLoss
	}

	if r.askMore == nil {
		return d.after(ctx, s, api, ask)
	}
	return d.after(ctx, s, api, func(action string) error {
		if err := ask(action); err != nil {
			return err
		}
		return r.askMore(ctx, found.ID)
	})
}

// objectCommand returns a command that has one argument, the object.
func (r resource[T, C]) objectCommand(s *session, name, short string, run func(context.Context, *client.Client, []string) error) *cobra.Command {
	c := r.unscopedCommand(s, name, short, run)
	s.scope.addFlags(c, r.scope)
	return c
}

// unscopedCommand is objectCommand without --tenant and --project. In a few Photon commands,
// -t and -p mean something else.
func (r resource[T, C]) unscopedCommand(s *session, name, short string, run func(context.Context, *client.Client, []string) error) *cobra.Command {
	return &cobra.Command{
		Use: name + " ID|NAME", Short: short, Args: args(1, 1), ValidArgsFunction: r.complete(s),
		Example: fmt.Sprintf("  pleiad %s %s %s", r.noun, name, r.example),
		RunE:    s.run(run),
	}
}

// action returns a command that starts a task for an object and waits for it.
func (r resource[T, C]) action(s *session, name, short string, start func(C, context.Context, string) (*types.Task, error)) *cobra.Command {
	return r.objectCommand(s, name, short, func(ctx context.Context, api *client.Client, args []string) error {
		return r.change(ctx, s, args[0], func(id string) (*types.Task, error) { return start(r.client(api), ctx, id) })
	})
}

// change starts a task for the object with the given id or name, and waits for it.
func (r resource[T, C]) change(ctx context.Context, s *session, wanted string, start func(id string) (*types.Task, error)) error {
	found, err := r.resolve(ctx, s, wanted)
	if err != nil {
		return err
	}
	task, err := start(found.ID)
	if err != nil {
		return err
	}
	return s.tasks.finish(ctx, task, found.Name)
}

// names returns the names that an object can be found by.
func (r resource[T, C]) names(v T) []string {
	if r.otherNames == nil {
		return []string{r.ref(v).Name}
	}
	return append([]string{r.ref(v).Name}, r.otherNames(v)...)
}

// pick returns the one object that has the given id or name.
func (r resource[T, C]) pick(wanted string, all []T) (ref, error) {
	id := canonicalID(wanted)
	if i := slices.IndexFunc(all, func(v T) bool { return r.ref(v).ID == id }); i >= 0 {
		return r.ref(all[i]), nil
	}
	var found, outdated []ref
	for _, item := range withName(all, wanted, r.names) {
		if !strings.EqualFold(r.ref(item).Name, wanted) && r.outdated != nil && r.outdated(item) {
			outdated = append(outdated, r.ref(item))
		} else {
			found = append(found, r.ref(item))
		}
	}
	if len(found) == 0 {
		found = outdated
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		if meant, found := similarName(wanted, mapped(all, func(v T) string { return r.ref(v).Name })); found {
			return ref{}, fmt.Errorf("there is no %s %q; did you mean %q?", r.text(), wanted, meant)
		}
		return ref{}, fmt.Errorf("there is no %s %q; list them with \"pleiad %s list\"", r.text(), wanted, r.noun)
	default:
		ids := make([]string, len(found))
		for i, f := range found {
			ids[i] = f.ID
		}
		return ref{}, fmt.Errorf("%d %ss are named %q; use an id instead: %s", len(found), r.text(), wanted, strings.Join(ids, ", "))
	}
}

// canonicalID returns a UUID in lower case, and other text as it is.
func canonicalID(text string) string {
	if uuid.Validate(text) == nil {
		return strings.ToLower(text)
	}
	return text
}

// resolve returns the object with the given id or name. It does not look up an id,
// because the server reports an unknown one anyway.
func (r resource[T, C]) resolve(ctx context.Context, s *session, wanted string) (ref, error) {
	if uuid.Validate(wanted) == nil {
		return ref{ID: canonicalID(wanted)}, nil
	}
	all, err := r.listAll(ctx, s)
	if err != nil {
		return ref{}, err
	}
	return r.pick(wanted, all)
}

// find returns the details of the object with the given id or name.
func (r resource[T, C]) find(ctx context.Context, s *session, wanted string) (*T, error) {
	found, err := r.resolve(ctx, s, wanted)
	if err != nil {
		return nil, err
	}
	api, err := s.conn.api()
	if err != nil {
		return nil, err
	}
	return r.get(r.client(api), ctx, found.ID)
}

// completionTimeout is how long the shell waits for names.
const completionTimeout = 2 * time.Second

// complete completes the first argument with the names and ids of objects.
func (r resource[T, C]) complete(s *session) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, cancel := context.WithTimeout(c.Context(), completionTimeout)
		defer cancel()
		all, err := r.listAll(ctx, s)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		var words []cobra.Completion
		for _, item := range all {
			found := r.ref(item)
			if found.Name != "" {
				words = append(words, cobra.CompletionWithDesc(found.Name, found.ID))
			}
			words = append(words, cobra.CompletionWithDesc(found.ID, found.Name))
		}
		return words, cobra.ShellCompDirectiveNoFileComp
	}
}

// completeSupported completes a value from one of the lists of what the server supports.
func completeSupported(s *session, list func(*types.Info) []string) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(c.Context(), completionTimeout)
		defer cancel()
		api, err := s.conn.api()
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

// completeFlag completes the value of a flag with the names and ids of objects.
func (r resource[T, C]) completeFlag(s *session, c *cobra.Command, flag string) {
	complete := r.complete(s)
	must(c.RegisterFlagCompletionFunc(flag, func(c *cobra.Command, _ []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return complete(c, nil, word) // the command's arguments do not matter
	}))
}

// finish waits for a task that creates or changes an object. Programs get the
// object instead of the task.
func (r resource[T, C]) finish(ctx context.Context, s *session, task *types.Task, label string) error {
	if !s.out.format.structured() {
		return s.tasks.finish(ctx, task, label)
	}
	done, err := s.tasks.follow(ctx, *task, label)
	if err != nil {
		return err
	}
	api, err := s.conn.api()
	if err != nil {
		return err
	}
	v, err := r.get(r.client(api), ctx, done.Entity.ID)
	if err != nil {
		return err
	}
	return s.out.printDocument(v)
}

// optionalID returns the id of the object that a flag names, or "" if the flag is empty.
func (r resource[T, C]) optionalID(ctx context.Context, s *session, name string) (string, error) {
	if name == "" {
		return "", nil
	}
	found, err := r.resolve(ctx, s, name)
	return found.ID, err
}
