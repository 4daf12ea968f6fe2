package webhook

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
)

func TestJudge(t *testing.T) {
	const (
		local = "127.0.0.1 127.9.9.9 0.0.0.0 169.254.169.254 100.100.100.200 168.63.129.16 224.0.0.1 255.255.255.255 :: ::1 fe80::1%eth0 ff02::1 " +
			"fd00:ec2::254 ::ffff:127.0.0.1 ::127.0.0.1 64:ff9b::a9fe:a9fe 2002:7f00:1::1"
		private = "10.1.2.3 172.31.0.1 192.168.0.1 100.64.0.1 198.18.0.1 fd12::1 fec0::1 ::ffff:10.1.2.3"
		public  = "93.184.216.34 172.32.0.1 2606:2800::1"
	)
	everything := []string{"0.0.0.0/0", "::/0"}
	for _, c := range []struct {
		addresses string
		networks  []string
		want      Verdict
	}{
		{local + " " + private, nil, Denied},
		{public, nil, UnlessProtected},
		{local, everything, Denied},
		{private, everything, UnlessProtected},
		{"10.2.0.1", []string{"10.1.0.0/16"}, Denied},
		{"127.0.0.1 ::ffff:127.0.0.1", []string{"127.0.0.0/8", "127.0.0.1/32"}, Allowed},
	} {
		for a := range strings.FieldsSeq(c.addresses) {
			if got := Judge(netip.MustParseAddr(a), c.networks); got != c.want {
				t.Errorf("%s with %v: got verdict %d, want %d", a, c.networks, got, c.want)
			}
		}
	}
}

func TestCheckNetworks(t *testing.T) {
	want := []string{"10.1.0.0/16", "10.0.0.7/32", "fd12::1/128"}
	if got, err := CheckNetworks([]string{"10.1.2.3/16", "10.0.0.7", "fd12::1"}); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	for _, bad := range []string{"", "chat.example", "10.0.0.0/33"} {
		if _, err := CheckNetworks([]string{bad}); err == nil {
			t.Errorf("%q: got no error, want one", bad)
		}
	}
}

func TestHostOf(t *testing.T) {
	for address, want := range map[string]string{
		"rack1": "rack1", "10.0.0.1:8443": "10.0.0.1", "fd12::1": "fd12::1", "https://[fd12::1]:2379": "fd12::1",
		"qemu+ssh://root@kvm.example/system": "kvm.example", "qemu:///system": "", "unix:/run/lxd.socket": "",
	} {
		if got := HostOf(address); got != want {
			t.Errorf("%s: got %q, want %q", address, got, want)
		}
	}
}

func TestSign(t *testing.T) {
	// printf '1800000000.{}' | openssl dgst -sha256 -hmac 0123456789abcdef
	const want = "sha256=1313ae9c874eb1a0868ad0b65f841c4243c23fdcfad69a3ada227726fad9960e"
	if got := Sign("0123456789abcdef", 1_800_000_000, []byte("{}")); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestChangesBecomeEvents(t *testing.T) {
	var box Outbox
	stale := model.Condition{Type: "DNSReady", Status: health.Unknown, Reason: health.ReasonObserverSilent}
	dns := func(status string) []model.Condition { return []model.Condition{{Type: "DNSReady", Status: status}} }
	for i, step := range []struct {
		state      model.ClusterState
		conditions []model.Condition
		settling   bool
		want       string
	}{
		{model.ClusterCreating, dns(health.False), false, ""},
		{model.ClusterReady, dns(health.True), false, ""},
		{model.ClusterReady, []model.Condition{stale}, true, ""},
		{model.ClusterReady, []model.Condition{stale}, false, "1 True Unknown"},
		{model.ClusterReady, dns(health.False), true, "2 Unknown False"},
		{model.ClusterReady, dns(health.False), false, ""},
		{model.ClusterReady, nil, false, "3 False True"},
		{model.ClusterReady, nil, false, ""},
	} {
		box.Pending = nil
		box.Announce(Cluster{}, Changes(box.Announced, &model.Cluster{State: step.state, Conditions: step.conditions}, step.settling), 1)
		got := ""
		for _, e := range box.Pending {
			got += fmt.Sprintf("%d %s %s", e.Sequence, e.PreviousStatus, e.Condition.Status)
		}
		if got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}

func TestTextMentionsNobody(t *testing.T) {
	got := textOf(Cluster{Name: "demo", Project: "acme/web"}, model.Condition{Type: "DNSReady", Status: "False", Message: "<!channel>", Action: "wait"})
	if want := "Cluster demo in acme/web: DNSReady is False: &lt;!channel&gt;\nNext: wait"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOutboxIsBounded(t *testing.T) {
	var box Outbox
	change := []model.Condition{{Type: "DNSReady", Status: health.False}}
	box.Announce(Cluster{}, change, 1)
	inFlight := box.Pending[0]
	box.Announce(Cluster{}, slices.Repeat(change, MaxPending+1), 1)
	box.Delivered(inFlight, 2)
	if d := Summarize([]*Outbox{&box}); d.Pending != MaxPending || d.Dropped != 2 || box.Pending[0].Sequence != 3 {
		t.Errorf("got %+v from event %d on, want the newest %d events", d, box.Pending[0].Sequence, MaxPending)
	}

	var waits []time.Duration
	for now := int64(10); box.Failed("refused", now) && len(waits) < 100; now = box.RetryTime {
		waits = append(waits, time.Duration(box.RetryTime-now)*time.Millisecond)
	}
	if got, want := fmt.Sprint(waits), "[1s 2s 4s 8s 16s 32s 1m4s 2m8s 4m16s 8m32s 10m0s]"; got != want || box.ErrorTime != 10 {
		t.Errorf("got writes after %s, failing since %d; want %s, and 10", got, box.ErrorTime, want)
	}
}
