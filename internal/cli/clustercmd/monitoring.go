package clustercmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

func init() { kit.Register(kit.ForTenants, monitoringCommand) }

func monitoringCommand(s *kit.Session) *cobra.Command {
	return kit.GroupCommand("monitoring", "Show the metrics, logs and alerts of a project's clusters",
		monitoringDashboards(s), monitoringAlerts(s), monitoringLogs(s), monitoringQuery(s))
}

// withMonitoring completes a command that reads from the project's monitoring store.
func withMonitoring(
	s *kit.Session, c *cobra.Command, run func(ctx context.Context, m *client.Monitoring, args []string) error,
) *cobra.Command {
	s.Scope.AddFlags(c, kit.InProject)
	c.ValidArgsFunction = cobra.NoFileCompletions
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		project, err := s.Scope.Project(ctx)
		if err != nil {
			return err
		}
		m, err := client.NewMonitoring(ctx, func(ctx context.Context) (*types.ClusterCredential, error) {
			return api.Projects.MonitoringCredential(ctx, project.ID)
		})
		if err != nil {
			return err
		}
		defer m.Close()
		return run(ctx, m, args)
	})
	return c
}

func monitoringDashboards(s *kit.Session) *cobra.Command {
	c := &cobra.Command{
		Use: "dashboards", Short: "Serve the dashboards and the log search to your browser", Args: kit.Args(0, 0),
		Long: "Serve the dashboards and the log search on this machine until you press Ctrl-C.\nThe addresses that this prints are secret: they read with your rights.",
	}
	port := c.Flags().Uint16("port", 0, "local `PORT` to listen on (default: a free one)")
	return withMonitoring(s, c, func(ctx context.Context, m *client.Monitoring, _ []string) error {
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", *port))
		if err != nil {
			return err
		}
		prefix, proxy := monitoringProxy(m)
		fmt.Fprintf(s.Out.W, "Dashboards: %s/vmui/#/dashboards\nLogs:       %[1]s/select/vmui/\n", "http://"+listener.Addr().String()+prefix)
		server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: proxy}
		defer context.AfterFunc(ctx, func() { _ = server.Close() })()
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		return nil
	})
}

// monitoringProxy serves the store below a secret path, which keeps out other users of this
// machine and other pages in the browser.
func monitoringProxy(m *client.Monitoring) (prefix string, proxy http.Handler) {
	prefix = "/" + rand.Text()
	return prefix, http.StripPrefix(prefix, &httputil.ReverseProxy{Transport: m, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(m.URL)
		r.Out.Header.Del("Cookie") // browsers share them among all ports of this machine
	}})
}

var alertColumns = []kit.Column[client.Alert]{
	{"Alert", func(a client.Alert) string { return a.Name }},
	{"State", func(a client.Alert) string { return a.State }},
	{"Severity", func(a client.Alert) string { return a.Labels["severity"] }},
	{"Since", func(a client.Alert) string { return kit.TimeText(a.ActiveAt.UnixMilli()) }},
	{"Summary", func(a client.Alert) string { return a.Annotations["summary"] }},
}

func monitoringAlerts(s *kit.Session) *cobra.Command {
	c := &cobra.Command{Use: "alerts", Short: "List the alerts that are pending or firing", Args: kit.Args(0, 0)}
	return withMonitoring(s, c, func(ctx context.Context, m *client.Monitoring, _ []string) error {
		alerts, err := m.Alerts(ctx)
		if err != nil {
			return err
		}
		return kit.PrintList(s.Out, alertColumns, alerts, nil)
	})
}

var logColumns = []kit.Column[map[string]string]{
	{"Time", func(l map[string]string) string { return l["_time"] }},
	{"Cluster", func(l map[string]string) string { return l["cluster"] }},
	{"Pod", func(l map[string]string) string {
		return l["kubernetes.pod_namespace"] + "/" + l["kubernetes.pod_name"]
	}},
	{"Message", func(l map[string]string) string { return l["_msg"] }},
}

func monitoringLogs(s *kit.Session) *cobra.Command {
	c := &cobra.Command{
		Use: "logs [QUERY]", Short: "Search the logs of all pods with LogsQL", Args: kit.Args(0, 1),
		Example: "  pleiad monitoring logs 'cluster:=shop error' --since 24h",
	}
	since := c.Flags().Duration("since", time.Hour, "search only lines that are newer than this")
	limit := c.Flags().Int("limit", 100, "print only the latest `N` lines")
	return withMonitoring(s, c, func(ctx context.Context, m *client.Monitoring, args []string) error {
		lines, err := m.Logs(ctx, cmp.Or(strings.Join(args, ""), "*"), *since, *limit)
		if err != nil {
			return err
		}
		return kit.PrintList(s.Out, logColumns, lines, nil)
	})
}

var sampleColumns = []kit.Column[client.Sample]{
	{"Series", func(s client.Sample) string {
		var labels []string
		for _, name := range slices.Sorted(maps.Keys(s.Metric)) {
			if name != "__name__" {
				labels = append(labels, fmt.Sprintf("%s=%q", name, s.Metric[name]))
			}
		}
		return s.Metric["__name__"] + "{" + strings.Join(labels, ", ") + "}"
	}},
	{"Value", func(s client.Sample) string { return fmt.Sprint(s.Value[1]) }},
}

func monitoringQuery(s *kit.Session) *cobra.Command {
	c := &cobra.Command{
		Use: "query EXPRESSION", Short: "Evaluate an expression in PromQL", Args: kit.Args(1, 1),
		Example: "  pleiad monitoring query 'sum by (cluster) (kubelet_running_pods)'",
	}
	return withMonitoring(s, c, func(ctx context.Context, m *client.Monitoring, args []string) error {
		samples, err := m.Query(ctx, args[0])
		if err != nil {
			return err
		}
		return kit.PrintList(s.Out, sampleColumns, samples, nil)
	})
}
