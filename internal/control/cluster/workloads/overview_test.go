package workloads

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/model"
)

// direct needs no node to reach a server.
type direct struct{}

func (direct) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

func (direct) Masker(string) (mask.Masker, error) { return mask.New([]string{"hunter2"}), nil }

func serve(t *testing.T, handler http.HandlerFunc) *server {
	api := httptest.NewTLSServer(handler)
	t.Cleanup(api.Close)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw})
	s, err := (&Service{Nodes: direct{}}).connect(&model.Cluster{}, "the API", model.ClusterCredential{Endpoint: api.URL, CA: string(ca), Token: "ada"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	return s
}

func TestPodStatus(t *testing.T) {
	for status, want := range map[string]string{
		`"phase":"Running","conditions":[{"type":"Ready","status":"True"}]`: "Running false 0 [web init]",
		`"phase":"Running"`:                   "NotReady true 0 [web init]",
		`"phase":"Succeeded"`:                 "Succeeded false 0 [web init]",
		`"phase":"Failed","reason":"Evicted"`: "Evicted true 0 [web init]",
		`"phase":"Pending","conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable"}]`:                                   "Unschedulable true 0 [web init]",
		`"phase":"Running","containerStatuses":[{"name":"web","restartCount":2,"state":{"terminated":{"exitCode":137,"reason":"OOMKilled"}}}]`: "OOMKilled true 2 [web init]",
		`"phase":"Pending","containerStatuses":[{"name":"web","state":{"waiting":{"reason":"PodInitializing"}}}],
			"initContainerStatuses":[{"name":"init","restartCount":3,"state":{"waiting":{"reason":"CrashLoopBackOff"}}}]`: "CrashLoopBackOff true 3 [init web]",
	} {
		var p pod
		if err := json.Unmarshal([]byte(`{"spec":{"containers":[{"name":"web"}],"initContainers":[{"name":"init"}]},"status":{`+status+`}}`), &p); err != nil {
			t.Fatal(err)
		}
		if s := p.summary(); fmt.Sprint(s.Status, " ", s.Troubled, " ", s.Restarts, " ", s.Containers) != want {
			t.Errorf("%s: got %+v, want %s", status, s, want)
		}
	}
}

func TestOverviewPutsTroubleFirst(t *testing.T) {
	const healthy = `{"status":{"phase":"Succeeded"}}`
	api := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer ada" {
			t.Errorf("got %q, want the user's token", got)
		}
		items, next := "", ""
		switch page := r.FormValue("continue"); {
		case strings.HasSuffix(r.URL.Path, "/pods") && len(page) < 6:
			items, next = healthy+strings.Repeat(","+healthy, pageSize-1), page+"x"
		case strings.HasSuffix(r.URL.Path, "/pods"):
			items = `{"metadata":{"name":"last"},"status":{"phase":"Pending"}}`
		case strings.HasSuffix(r.URL.Path, "/jobs"):
			items = `{"metadata":{"name":"running"}},{"metadata":{"name":"failed"},"status":{"conditions":[{"type":"Failed","status":"True"}]}}`
		case r.FormValue("fieldSelector") == "type=Warning":
			items = `{"lastTimestamp":"2026-01-01T00:00:00Z","eventTime":null},
				{"message":"with hunter2","lastTimestamp":null,"series":{"count":4,"lastObservedTime":"2026-01-02T00:00:00.000001Z"}}`
		}
		fmt.Fprintf(w, `{"metadata":{"continue":%q},"items":[%s]}`, next, items)
	})
	o, err := overview(t.Context(), api)
	if err != nil {
		t.Fatal(err)
	}
	if len(o.Pods) != maxListed || o.Pods[0].Name != "last" || !o.Incomplete {
		t.Errorf("got %d pods, first %+v, incomplete %t; want an incomplete list that starts with the pending one", len(o.Pods), o.Pods[0], o.Incomplete)
	}
	if got := o.Workloads; len(got) != 2 || got[0].Name != "failed" || got[1].Troubled {
		t.Errorf("got %+v, want only the failed job troubled", got)
	}
	if got := o.Warnings[0]; got.Message != "with [secret]" || got.Count != 4 {
		t.Errorf("got %+v, want the newer event without its secret", got)
	}
}

func TestAlertsOfOneCluster(t *testing.T) {
	api := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"data":{"alerts":[{"name":"EtcdFull","labels":{"cluster":"other"}},{"name":"VolumeFull","state":"firing",
			"activeAt":"1970-01-01T00:00:01Z","labels":{"cluster":"shop","severity":"warning"},"annotations":{"summary":"hunter2 is full"}}]}}`)
	})
	want := model.ClusterAlert{Name: "VolumeFull", State: "firing", Severity: "warning", Summary: "[secret] is full", SinceTime: 1000}
	if got, err := alerts(t.Context(), api, "shop"); err != nil || len(got) != 1 || got[0] != want {
		t.Errorf("got %+v, %v; want only %+v", got, err, want)
	}
}

func TestBadAnswers(t *testing.T) {
	for _, c := range []struct {
		status     int
		body, want string
		code       model.Code
	}{
		{http.StatusForbidden, `{"message":"ada cannot list deployments"}`, "ada cannot list", model.CodeAccessForbidden},
		{http.StatusUnauthorized, "", "Unauthorized", model.CodeStateError},
		{http.StatusFound, "", "Found", model.CodeStateError},
		{http.StatusOK, "<html>", "cannot read the answer", model.CodeStateError},
		{http.StatusOK, strings.Repeat(" ", maxAnswer+1), "larger than 4 MiB", model.CodeStateError},
	} {
		_, err := overview(t.Context(), serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		}))
		if !errors.Is(err, model.ErrorOf(c.code)) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("status %d: got %v, want %s with %q", c.status, err, c.code, c.want)
		}
	}
}
