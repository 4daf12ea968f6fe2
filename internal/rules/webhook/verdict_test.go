package webhook

import (
	"fmt"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestProblemsThatAreNoConditions(t *testing.T) {
	var box Outbox
	news := func(status model.HealthStatus, dns string) (got string) {
		cl := &model.Cluster{State: model.ClusterReady, Health: &model.Health{Status: status}}
		cl.Conditions = []model.Condition{{Type: "DNSReady", Status: dns}}
		changed := box.News(cl, "", false)
		box.Announce(Cluster{}, changed, 1)
		for _, c := range changed {
			got += fmt.Sprint(c.Type, "=", c.Status, " ")
		}
		return got
	}

	for i, step := range []struct {
		status    model.HealthStatus
		dns, want string
	}{
		{model.HealthHealthy, "True", ""},
		{model.HealthDegraded, "False", "DNSReady=False "},
		{model.HealthDegraded, "True", "DNSReady=True Healthy=False "},
		{model.HealthDegraded, "False", "DNSReady=False "},
		{model.HealthHealthy, "True", "DNSReady=True Healthy=True "},
	} {
		if got := news(step.status, step.dns); got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}
