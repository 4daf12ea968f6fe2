package kit

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Annotations of flags.
const (
	HeadingAnnotation = "pleiad_heading" // the heading above the flag in the help
	aliasAnnotation   = "pleiad_alias"   // the flag that this one is another name for
	RefusedAnnotation = "pleiad_refused" // why Pleiad does not support this Photon flag
)

// FlagGroup adds the flags that define creates to a command. The help shows them
// under a heading, in the order of their definition.
func FlagGroup(c *cobra.Command, heading string, define func(f *pflag.FlagSet)) {
	f := pflag.NewFlagSet(heading, pflag.ContinueOnError)
	f.SortFlags = false
	define(f)
	f.VisitAll(func(flag *pflag.Flag) {
		Must(f.SetAnnotation(flag.Name, HeadingAnnotation, []string{heading}))
	})
	c.Flags().AddFlagSet(f)
}

// Alias adds other names for a flag, each as "name" or "name/letter". They work but
// are hidden: most are names that Photon used.
func Alias(c *cobra.Command, flag string, names ...string) {
	f := c.Flags().Lookup(flag)
	complete, hasCompletion := c.GetFlagCompletionFunc(flag)
	for _, n := range names {
		name, letter, _ := strings.Cut(n, "/")
		c.Flags().AddFlag(&pflag.Flag{
			Name: name, Shorthand: letter, Usage: "same as --" + flag, Value: f.Value, DefValue: f.DefValue, NoOptDefVal: f.NoOptDefVal,
			Hidden: true, Annotations: map[string][]string{aliasAnnotation: {flag}},
		})
		if hasCompletion {
			Must(c.RegisterFlagCompletionFunc(name, complete))
		}
	}
}

// ResolveAliases marks a flag as changed if the user gave it under another name.
func ResolveAliases(c *cobra.Command) (err error) {
	c.Flags().Visit(func(f *pflag.Flag) {
		of := f.Annotations[aliasAnnotation]
		if of == nil || err != nil {
			return
		}
		flag := c.Flags().Lookup(of[0])
		if flag.Changed {
			err = Usagef("--%s and --%s exclude each other", flag.Name, f.Name)
		}
		flag.Changed = true
	})
	return err
}

// Refuse adds hidden Photon flags that Pleiad does not support, each as "name"
// or "name/letter". A user who gives one is told why.
func Refuse(c *cobra.Command, why string, flags ...string) {
	for _, flag := range flags {
		name, letter, _ := strings.Cut(flag, "/")
		c.Flags().StringP(name, letter, "", why)
		Must(c.Flags().MarkHidden(name))
		Must(c.Flags().SetAnnotation(name, RefusedAnnotation, []string{why}))
	}
}

// CheckRefused returns an error if the user gave an unsupported flag. The error
// does not repeat the flag's value, which may be a password.
func CheckRefused(c *cobra.Command) (err error) {
	c.Flags().Visit(func(f *pflag.Flag) {
		if why := f.Annotations[RefusedAnnotation]; why != nil && err == nil {
			err = Usagef("--%s is not supported. %s", f.Name, why[0])
		}
	})
	return err
}

// NoWaitFlag adds --no-wait, and Photon's --wait-for-ready, which is the default here.
func NoWaitFlag(c *cobra.Command, noWait *bool) {
	c.Flags().BoolVar(noWait, "no-wait", false, "return as soon as the task has started")
	c.Flags().Bool("wait-for-ready", false, "wait until the cluster is ready, which is the default")
	Must(c.Flags().MarkHidden("wait-for-ready"))
}

// Headings of flags in the help of every command. A command's additional headings come between the first two.
const (
	OwnFlags    = "Flags"
	ScopeFlags  = "Tenant and project"
	GlobalFlags = "Global flags"
)
