package kit

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/rules/option"
)

// flagsOfFields has the fields of the API whose flags have other names. After a flag's name may
// come the part of its value that the field holds.
var flagsOfFields = map[string][2]string{
	"additionalSubnetIds": {"additional-subnets"},
	"controlPlaneCount":   {"control-plane"},
	"dataDiskGb":          {"data-disk-size"},
	"diskSizeGb":          {"disk-size"},
	"dnsServerAddresses":  {"dns"},
	"etcdClusterId":       {"etcd-of"},
	"etcdCount":           {"etcd"},
	"highIpStatic":        {"range", "the end of "},
	"lowIpStatic":         {"range", "the start of "},
	"portGroups":          {"portgroups"},
	"privateIpCidr":       {"cidr"},
	"roleCounts":          {"role"},
	"vmNetworkId":         {"subnet-id"},
}

var (
	// fieldName matches a field in camel case with the path to it, or quoted text, which must stay as it is.
	fieldName = regexp.MustCompile(`"[^"]*"|\b(?:[a-z]+\.)*([a-z]+(?:[A-Z][a-z]+)+)\b(?:\.names)?(?:\[\d+\])?`)
	wordStart = regexp.MustCompile(`[A-Z]`)
)

// nameFlags replaces the API's fields in a message with the flags that set them in a command.
func nameFlags(c *cobra.Command, message string) string {
	return fieldName.ReplaceAllStringFunc(message, func(match string) string {
		field := fieldName.FindStringSubmatch(match)[1]
		flag, renamed := flagsOfFields[field]
		if !renamed {
			flag[0] = strings.ToLower(wordStart.ReplaceAllString(field, "-$0"))
		}
		if i := slices.IndexFunc(option.All, func(o option.Option) bool { return o.Name == field }); i >= 0 {
			flag[0] = option.All[i].Flag
		}
		if c.Flags().Lookup(flag[0]) == nil {
			return match
		}
		return flag[1] + "--" + flag[0]
	})
}
