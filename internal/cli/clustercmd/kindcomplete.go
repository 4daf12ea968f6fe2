package clustercmd

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

// completeFromKinds completes a word from the descriptions of the enabled types.
func completeFromKinds(
	s *kit.Session, words func(c *cobra.Command, all []types.ClusterKind, word string) ([]cobra.Completion, cobra.ShellCompDirective),
) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(c.Context(), kit.CompletionTimeout)
		defer cancel()
		api, err := s.Conn.API()
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		all, _ := nouns.EnabledKinds(ctx, api) // the shell cannot show an error
		found, directive := words(c, all, word)
		return found, directive | cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteEnabledTypes completes the types that users can create.
func CompleteEnabledTypes(s *kit.Session) cobra.CompletionFunc {
	described := completeFromKinds(s, func(_ *cobra.Command, all []types.ClusterKind, _ string) (words []cobra.Completion, _ cobra.ShellCompDirective) {
		for _, k := range all {
			words = append(words, cobra.CompletionWithDesc(string(k.Type), k.Title))
		}
		return words, cobra.ShellCompDirectiveDefault
	})
	return func(c *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if words, directive := described(c, args, word); len(words) > 0 {
			return words, directive
		}
		return nouns.ClusterTypes(s)(c, args, word)
	}
}

// completeForType completes NAME=VALUE for the type that --type names.
func completeForType(
	s *kit.Session, words func(k *types.ClusterKind, word string) ([]cobra.Completion, cobra.ShellCompDirective),
) cobra.CompletionFunc {
	return completeFromKinds(s, func(c *cobra.Command, all []types.ClusterKind, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		name := c.Flag("type").Value.String()
		if name == "" {
			name = proposedType(all)
		}
		if k := nouns.KindNamed(all, name); k != nil {
			return words(k, word)
		}
		return nil, cobra.ShellCompDirectiveDefault
	})
}

// proposedType returns the type of a cluster whose creator names none.
func proposedType(all []types.ClusterKind) string {
	if len(all) == 1 {
		return string(all[0].Type)
	}
	return DefaultClusterType
}

// roleWords completes NAME=COUNT.
func roleWords(k *types.ClusterKind, word string) (words []cobra.Completion, _ cobra.ShellCompDirective) {
	name, _, hasValue := strings.Cut(word, "=")
	for _, role := range k.Roles {
		switch {
		case !hasValue:
			words = append(words, cobra.CompletionWithDesc(role.Name+"=", role.Description))
		case role.Name == name:
			for _, count := range role.Counts {
				words = append(words, name+"="+strconv.Itoa(count))
			}
		}
	}
	return words, spaceAfter(hasValue)
}

// settingWords completes NAME=VALUE.
func settingWords(k *types.ClusterKind, word string) (words []cobra.Completion, _ cobra.ShellCompDirective) {
	name, _, hasValue := strings.Cut(word, "=")
	for _, setting := range k.Settings {
		switch {
		case !hasValue:
			words = append(words, cobra.CompletionWithDesc(setting.Name+"=", setting.Description))
		case setting.Name == name:
			for _, value := range settingChoices(setting) {
				words = append(words, name+"="+value)
			}
		}
	}

	for _, p := range k.Parameters {
		if !hasValue && name != "" { // they would bury the settings
			words = append(words, p.Name+"=")
		}
	}
	return words, spaceAfter(hasValue)
}

func spaceAfter(complete bool) cobra.ShellCompDirective {
	if complete {
		return cobra.ShellCompDirectiveDefault
	}
	return cobra.ShellCompDirectiveNoSpace
}

// settingChoices returns all values that a setting can have, or nil if there are too many.
func settingChoices(setting types.ClusterSetting) []string {
	if setting.Type == "boolean" {
		return []string{"true", "false"}
	}
	return setting.Choices
}

// completeClusterRoles completes NAME=COUNT for the cluster that is the first argument.
func completeClusterRoles(s *kit.Session) cobra.CompletionFunc {
	return completeForCluster(s, roleWords)
}

// completeForCluster completes a word from the type of the cluster that is the first argument.
func completeForCluster(
	s *kit.Session, wordsOf func(*types.ClusterKind, string) ([]cobra.Completion, cobra.ShellCompDirective),
) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(c.Context(), kit.CompletionTimeout)
		defer cancel()
		api, err := s.Conn.API()
		if err != nil || len(args) == 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		k, err := api.ClusterKind(ctx, found.ID)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		words, directive := wordsOf(k, word)
		return words, directive | cobra.ShellCompDirectiveNoFileComp
	}
}
