package clustercmd

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/rules/option"
)

// addOptionFlags adds a flag for each of a cluster's options.
func addOptionFlags(set *pflag.FlagSet) {
	for _, o := range option.All {
		sentence := strings.ToLower(o.Description[:1]) + strings.TrimSuffix(o.Description[1:], ".")
		if o.IsSwitch() {
			set.Bool(o.Flag, false, sentence+"; --"+o.Flag+"=false turns that off")
			continue
		}

		word := regexp.MustCompile(`(?i)\b` + o.Placeholder + `\b`)
		usage := word.ReplaceAllString(sentence, "`"+o.Placeholder+"`") + "; " + o.Off() + " turns that off"
		if o.IsNumber() {
			set.Int(o.Flag, 0, usage)
		} else {
			set.String(o.Flag, "", usage)
		}
	}
}

// setOptions copies the options whose flags were passed into a request, and reports whether there are any.
func setOptions(c *cobra.Command, request any) (found bool) {
	for _, o := range option.All {
		if !c.Flags().Changed(o.Flag) {
			continue
		}

		found = true
		text := c.Flags().Lookup(o.Flag).Value.String()
		switch number, err := strconv.Atoi(text); {
		case o.IsSwitch():
			o.Set(request, text == "true")
		case o.IsNumber() && err == nil:
			o.Set(request, number)
		default:
			o.Set(request, text)
		}
	}
	return found
}

func optionColumns() (columns []kit.Column[types.Cluster]) {
	for _, o := range option.All {
		columns = append(columns, kit.Column[types.Cluster]{o.Title, func(c types.Cluster) string { return o.Text(c) }})
	}
	return columns
}
