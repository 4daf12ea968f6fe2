package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

// shownAddOn is an add-on that a cluster's image offers, with its status if it is enabled.
type shownAddOn struct {
	types.AddOn
	Status types.ClusterAddOn `json:"status,omitzero"`
}

var addOnColumns = []kit.Column[shownAddOn]{
	{"Name", func(a shownAddOn) string { return a.Name }},
	{"Version", func(a shownAddOn) string { return cmp.Or(a.Status.Version, a.Version) }},
	{"State", func(a shownAddOn) string { return nouns.AddOnState(a.Status) }},
	{"Addresses", func(a shownAddOn) string { return strings.Join(a.Status.Addresses, ",") }},
	{"Details", func(a shownAddOn) string { return cmp.Or(a.Status.Health.Message, a.Description) }},
}

func addOnsOf(ctx context.Context, s *kit.Session, cluster string) (all []shownAddOn, err error) {
	found, err := nouns.Clusters.Find(ctx, s, cluster)
	if err != nil {
		return nil, err
	}
	image, err := nouns.Images.Find(ctx, s, found.ImageID)
	if err != nil {
		return nil, err
	}
	for _, a := range image.Node.AddOns {
		all = append(all, shownAddOn{a, *cmp.Or(found.AddOn(a.Name), &types.ClusterAddOn{})})
	}
	return all, nil
}

func clusterAddOn(s *kit.Session) *cobra.Command {
	list := addOnCommand(s, "list CLUSTER", "List the add-ons that a cluster has or can have", "", func(ctx context.Context, _ *client.Client, args []string) error {
		all, err := addOnsOf(ctx, s, args[0])
		if err != nil {
			return err
		}
		return kit.PrintList(s.Out, addOnColumns, all, nil)
	})
	list.Args, list.ValidArgsFunction = kit.Args(1, 1), nouns.Clusters.Complete(s)

	var settings []string
	enable := addOnChange(s, "enable CLUSTER ADD-ON...", "Enable add-ons and those that they require", "ingress --set ingress.domains=shop.example.com",
		func(names []string) (types.AddOnChange, error) {
			values, err := parseAddOnValues(settings)
			return types.AddOnChange{Enable: kit.SplitList(strings.Join(names, ",")), Values: values}, err
		})
	addOnValuesFlag(enable.Flags(), &settings)

	disable := addOnChange(s, "disable CLUSTER ADD-ON...", "Remove add-ons and keep their data", "ingress load-balancer", func(names []string) (types.AddOnChange, error) {
		return types.AddOnChange{Disable: kit.SplitList(strings.Join(names, ","))}, s.Prompt.Confirm("disable " + strings.Join(names, ", "))
	})

	set := addOnChange(s, "set CLUSTER ADD-ON.NAME=VALUE...", "Change values of add-ons", "load-balancer.addresses=8", func(settings []string) (types.AddOnChange, error) {
		values, err := parseAddOnValues(settings)
		return types.AddOnChange{Values: values}, err
	})
	set.Long = "Change values of add-ons. An empty value restores the default. \"pleiad cluster add-on show\"\nlists the values of an add-on."
	set.ValidArgsFunction = completeAddOns(s, cobra.ShellCompDirectiveNoSpace, func(a shownAddOn) (words []cobra.Completion) {
		for _, v := range a.Values {
			words = append(words, cobra.CompletionWithDesc(a.Name+"."+v.Name+"=", v.Description))
		}
		return words
	})

	c := kit.GroupCommand("add-on", "Manage the add-ons of a cluster", list, addOnShow(s), enable, disable, set, addOnWait(s))
	c.Aliases = []string{"addon"}
	return c
}

// addOnCommand returns a command whose arguments are a cluster and add-ons.
func addOnCommand(s *kit.Session, use, short, example string, run func(context.Context, *client.Client, []string) error) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Args: kit.Args(2, 64), RunE: s.Run(run)}
	c.Example = "  " + strings.TrimSpace("pleiad cluster add-on "+c.Name()+" demo "+example)
	c.ValidArgsFunction = completeAddOns(s, cobra.ShellCompDirectiveDefault, func(a shownAddOn) []cobra.Completion {
		return []cobra.Completion{cobra.CompletionWithDesc(a.Name, a.Description)}
	})
	s.Scope.AddFlags(c, kit.InProject)
	return c
}

func completeAddOns(s *kit.Session, directive cobra.ShellCompDirective, wordsOf func(shownAddOn) []cobra.Completion) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, word string) (words []cobra.Completion, _ cobra.ShellCompDirective) {
		if len(args) == 0 {
			return nouns.Clusters.Complete(s)(c, args, word)
		}
		ctx, cancel := context.WithTimeout(c.Context(), kit.CompletionTimeout)
		defer cancel()
		all, _ := addOnsOf(ctx, s, args[0]) // the shell cannot show an error
		for _, a := range all {
			words = append(words, wordsOf(a)...)
		}
		return words, directive | cobra.ShellCompDirectiveNoFileComp
	}
}

func addOnShow(s *kit.Session) *cobra.Command {
	c := addOnCommand(s, "show CLUSTER ADD-ON", "Show an add-on and its values", "ingress", func(ctx context.Context, _ *client.Client, args []string) error {
		all, err := addOnsOf(ctx, s, args[0])
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(a shownAddOn) bool { return strings.EqualFold(a.Name, args[1]) })
		if i < 0 {
			return fmt.Errorf("cluster %s has no add-on %q; see \"pleiad cluster add-on list %[1]s\"", args[0], args[1])
		}
		a := all[i]
		if err := kit.PrintObject(s.Out, addOnColumns, a); err != nil || s.Out.Format != kit.FormatTable || len(a.Values) == 0 {
			return err
		}
		s.Out.Say("")
		return kit.PrintTable(s.Out, []kit.Column[types.AddOnValue]{
			{"Name", func(v types.AddOnValue) string { return a.Name + "." + v.Name }},
			{"Value", func(v types.AddOnValue) string { return cmp.Or(a.Status.Values[v.Name], v.Default) }},
			{"Description", func(v types.AddOnValue) string { return v.Description }},
		}, a.Values)
	})
	c.Args = kit.Args(2, 2)
	return c
}

// addOnChange returns a command that changes add-ons and waits for the result.
func addOnChange(s *kit.Session, use, short, example string, parse func(args []string) (types.AddOnChange, error)) *cobra.Command {
	var noWait bool
	waiter := addOnWaiter{s: s}
	c := addOnCommand(s, use, short, example, func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		change, err := parse(args[1:])
		if err != nil {
			return err
		}
		task, err := api.Clusters.ChangeAddOns(ctx, found.ID, change)
		if err != nil {
			return err
		}
		if noWait {
			return s.Out.PrintTask(*task)
		}
		return waiter.wait(ctx, api, found.ID, slices.Concat(change.Enable, change.Disable, slices.Sorted(maps.Keys(change.Values))))
	})
	c.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the change has taken effect")
	waiter.addFlag(c)
	return c
}

func addOnWait(s *kit.Session) *cobra.Command {
	waiter := addOnWaiter{s: s}
	c := addOnCommand(s, "wait CLUSTER", "Wait until the add-ons of a cluster are available", "", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		var names []string
		for _, a := range found.AddOns {
			names = append(names, a.Name)
		}
		return waiter.wait(ctx, api, found.ID, names)
	})
	c.Args, c.ValidArgsFunction = kit.Args(1, 1), nouns.Clusters.Complete(s)
	waiter.addFlag(c)
	return c
}

// addOnWaiter follows the health of add-ons.
type addOnWaiter struct {
	s       *kit.Session
	timeout time.Duration
}

func (w *addOnWaiter) addFlag(c *cobra.Command) {
	c.Flags().DurationVar(&w.timeout, "timeout", 10*time.Minute, "`DURATION` after which to stop waiting")
}

// wait prints each change of the named add-ons until they are available or gone.
func (w *addOnWaiter) wait(ctx context.Context, api *client.Client, clusterID string, names []string) error {
	deadline, shown := time.After(w.timeout), map[string]string{}
	for {
		cl, err := api.Clusters.Get(ctx, clusterID)
		if err != nil {
			return err
		}
		pending := ""
		for _, name := range names {
			a := cmp.Or(cl.AddOn(name), &types.ClusterAddOn{})
			line := strings.TrimSuffix(name+": "+nouns.AddOnState(*a)+": "+kit.OneLine(a.Health.Message), ": ")
			switch a.Health.Reason {
			case types.AddOnFailed:
				return fmt.Errorf("%s; Pleiad keeps retrying", line)
			case types.AddOnAvailable, "":
			default:
				pending = line
			}
			if shown[name] != line {
				shown[name] = line
				w.s.Out.Say("%s", line)
			}
		}
		switch {
		case pending == "" && w.s.Out.Format.Structured():
			return w.s.Out.PrintDocument(cl)
		case pending == "":
			return nil
		}
		select {
		case <-time.After(time.Second):
		case <-deadline:
			return fmt.Errorf("timed out after %s; %s", w.timeout, pending)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func addOnValuesFlag(f *pflag.FlagSet, settings *[]string) {
	f.StringArrayVar(settings, "set", nil, "`ADD-ON.NAME=VALUE` to set; may be repeated")
}

func parseAddOnValues(settings []string) (types.AddOnValues, error) {
	values := types.AddOnValues{}
	for _, setting := range settings {
		key, value, hasValue := strings.Cut(setting, "=")
		addOn, name, hasName := strings.Cut(key, ".")
		if !hasValue || !hasName {
			return nil, kit.Usagef("a value must have the form ADD-ON.NAME=VALUE (was %q)", setting)
		}
		if addOn = strings.ToLower(strings.TrimSpace(addOn)); values[addOn] == nil {
			values[addOn] = map[string]string{}
		}
		values[addOn][name] = value
	}
	return values, nil
}

// AddOnFlags choose the add-ons of a new cluster.
type AddOnFlags struct{ Names []string }

func (a *AddOnFlags) add(s *kit.Session, c *cobra.Command) {
	kit.FlagGroup(c, "Add-ons", func(f *pflag.FlagSet) {
		f.StringSliceVar(&a.Names, "add-on", nil, "`NAMES` of add-ons, comma separated, or none (default: the image's default add-ons)")
	})
	kit.Must(c.RegisterFlagCompletionFunc("add-on", func(c *cobra.Command, _ []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(c.Context(), kit.CompletionTimeout)
		defer cancel()
		all, _ := nouns.Images.ListAll(ctx, s) // the shell cannot show an error
		words, earlier := []string{"none"}, word[:strings.LastIndex(word, ",")+1]
		for _, image := range all {
			for _, offered := range cmp.Or(image.Node, &types.NodeImage{}).AddOns {
				words = append(words, earlier+offered.Name)
			}
		}
		slices.Sort(words)
		return slices.Compact(words), cobra.ShellCompDirectiveNoFileComp
	}))
}

func (a *AddOnFlags) Fill(spec *types.ClusterCreateSpec) {
	spec.AddOns = a.Names
	if len(a.Names) == 1 && strings.EqualFold(a.Names[0], "none") {
		spec.AddOns = []string{}
	}
}

func clusterCA(s *kit.Session) *cobra.Command {
	c := nouns.Clusters.ObjectCommand(s, "ca", "Print the certificate of a cluster's CA", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		credential, err := api.Clusters.Credential(ctx, found.ID)
		if err != nil {
			return err
		}
		if s.Out.Format.Structured() {
			return s.Out.PrintDocument(map[string]string{"ca": credential.CA})
		}
		_, err = io.WriteString(s.Out.W, credential.CA)
		return err
	})
	c.Long = "Print the certificate of a cluster's CA, which verifies the cluster's API and its ingress.\n" +
		"During a rotation, it prints the old and the new one."
	c.Example += " > ca.pem"
	return c
}
