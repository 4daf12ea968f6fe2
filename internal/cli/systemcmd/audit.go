package systemcmd

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input"
)

var auditColumns = []kit.Column[types.AuditEntry]{
	{"Time", func(e types.AuditEntry) string { return kit.TimeText(e.CreatedTime) }},
	{"User", func(e types.AuditEntry) string { return e.User }},
	{"Source", func(e types.AuditEntry) string { return e.Source }},
	{"Operation", func(e types.AuditEntry) string { return e.Operation }},
	{"Object", func(e types.AuditEntry) string {
		return strings.Trim(e.Object.Kind+"/"+cmp.Or(e.ObjectName, e.Object.ID), "/")
	}},
	{"Result", func(e types.AuditEntry) string { return cmp.Or(string(e.Error), strconv.Itoa(e.Status)) }},
	{"Detail", func(e types.AuditEntry) string { return e.Detail }},
}

func init() { kit.Register(kit.ForOperators, auditCommand) }

func auditCommand(s *kit.Session) *cobra.Command {
	var user, operation, object, since string
	list := &cobra.Command{
		Use: "list", Short: "List changes, logins and downloads of credentials", Args: kit.Args(0, 0),
		Long:    "List changes, logins and downloads of credentials. --output json adds the ids of the token,\nthe request, the task and the replica.",
		Example: "  pleiad audit list --user ada --since 24h",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			since, err := parseSince(since, time.Now())
			if err != nil {
				return err
			}
			all, err := api.Audit.List(ctx, client.Filter{Field: "user", Value: user}, client.Filter{Field: "since", Value: since},
				client.Filter{Field: "operation", Value: operation}, client.Filter{Field: "object", Value: object})
			if err != nil {
				return err
			}
			return kit.PrintList(s.Out, auditColumns, all, nil)
		}),
	}
	f := list.Flags()
	f.StringVarP(&user, "user", "u", "", "list only requests and failed logins of this `PRINCIPAL`")
	f.StringVar(&since, "since", "", "list only entries since this `TIME`, such as 24h, 7d, 2027-01-31 (UTC) or 2027-01-31T08:00:00Z")
	f.StringVar(&operation, "operation", "", "list only this `OPERATION`, such as createClusterCredential")
	f.StringVar(&object, "object", "", "list only requests about the object with this id or `NAME`")
	return kit.GroupCommand("audit", "Show the audit log", list)
}

// parseSince converts an age, a date or a time to the API's format.
func parseSince(text string, now time.Time) (string, error) {
	if text == "" {
		return "", nil
	}
	since, err := input.Time(text, now)
	if err != nil {
		return "", kit.Usagef("--since: %w", err)
	}
	return since.UTC().Format(time.RFC3339Nano), nil
}
