package kubesettings

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestReadTakesValuesAsPeopleWriteThem(t *testing.T) {
	for _, tt := range []struct{ name, text, want string }{
		{APIServerFlags, "--event-ttl=2h --profiling=false", "[--event-ttl=2h --profiling=false]"},
		{APIServerFlags, "--event-ttl 2h \\\n  --profiling -v=4", "[--event-ttl=2h --profiling=true --v=4]"},
		{APIServerFlags, "--event_ttl='2h',--enable-admission-plugins=A,B", "[--event-ttl=2h --enable-admission-plugins=A,B]"},
		{APIServerFlags, "event-ttl=2h, runtime-config=a/v1beta1=false,b/v1=true", "[--event-ttl=2h --runtime-config=a/v1beta1=false,b/v1=true]"},
		{SchedulerFlags, "- --bind-address=0.0.0.0\n- --profiling\n- --v=2", "[--bind-address=0.0.0.0 --profiling=true --v=2]"},
		{KubeletFlags, "--pod-max-pids -1 --eviction-soft memory.available<1Gi", "[--pod-max-pids=-1 --eviction-soft=memory.available<1Gi]"},
		{FeatureGates, "A=yes,B=False", "[--feature-gates=A=true,B=false]"},
		{Sysctls, "net.ipv4.ip_local_port_range = 1024\t65000\nnet/core/somaxconn=1,net.a.ports=80,90-99", "[{net.ipv4.ip_local_port_range 1024 65000} {net.core.somaxconn 1} {net.a.ports 80,90-99}]"},
		{"systemReserved", "CPU=0.5, memory=1Gi", "map[cpu:0.5 memory:1Gi]"},
		{"evictionHard", "memory.available<500Mi,nodefs.available=10%", "map[memory.available:500Mi nodefs.available:10%]"},
		{APINames, "K8s.example.com., 10.1.2.3 *.example.org,k8s.example.com", "[k8s.example.com 10.1.2.3 *.example.org]"},
		{Endpoint, "k8s.example.com", "[k8s.example.com] https://k8s.example.com:6443"},
		{Endpoint, "HTTPS://k8s.example.com/", "[k8s.example.com] https://k8s.example.com:443"},
		{Endpoint, "[fd00::1]:8443", "[fd00::1] https://[fd00::1]:8443"},
	} {
		s, err := Read(Values{tt.name: tt.text})
		if got := fmt.Sprint(s.Flags, s.Sysctls, s.Kubelet, s.Names, " ", s.URL); err != nil || !strings.Contains(got, tt.want) {
			t.Errorf("%s=%s: got %s and %v, want %s", tt.name, tt.text, got, err, tt.want)
		}
	}
}

func TestReadRefuses(t *testing.T) {
	for _, tt := range []struct{ name, text, want string }{
		{"maxPod", "200", "did you mean maxPods?"},
		{MaxPods, "251", "10 to 250"},
		{model.SettingCNI, "cilium", "must be flannel or none"},
		{"systemReserved", "mem=1Gi", `"mem" is not one of cpu, memory`},
		{"systemReserved", "memory=1GB", "must be a quantity"},
		{"systemReserved", "memory=500m", "less than a megabyte"},
		{"kubeReserved", "cpu=10%", "must be a quantity"},
		{"kubeReserved", "cpu=1,cpu=2", "has cpu twice"},
		{"evictionHard", "memory.available=120%", "must be a quantity"},
		{Sysctls, "somaxconn=1", "not the name of a sysctl"},
		{Sysctls, "net/../../x=1", "not the name of a sysctl"},
		{Sysctls, "vm.swappiness", "must have pairs"},
		{Sysctls, "kernel.core_pattern=|/bin/sh", "needs a value"},
		{Sysctls, "net/ipv4/ip_forward=0", "pods and Services need"},
		{FeatureGates, "A", "must have pairs"},
		{FeatureGates, "KubeletInUserNamespace=false", "system containers"},
		{APIServerFlags, "--authorization_mode AlwaysAllow", "access control"},
		{APIServerFlags, "--oidc-issuer-url=https://id.example", "access control"},
		{APIServerFlags, "--etcd-servers-overrides=x", "data and backups"},
		{APIServerFlags, "--audit-log-path=-", "audit log"},
		{APIServerFlags, "--disable-admission-plugins=LimitRanger,PodSecurity", "cannot have PodSecurity in --disable-admission-plugins"},
		{APIServerFlags, "--enable-admission-plugins=AlwaysPullImages", "no registry has"},
		{APIServerFlags, "--runtime-config=apps/v1=false", "own components"},
		{APIServerFlags, "--feature-gates=A=true", "the setting featureGates"},
		{APIServerFlags, "--event-ttl=$(id)", "needs a value"},
		{ControllerManagerFlags, "--leader-elect=false", "upgrades and repairs"},
		{KubeletFlags, "--max-pods=500", "the setting maxPods"},
		{KubeletFlags, "--anonymous-auth", "access control"},
		{KubeletFlags, "; reboot", "must have flags"},
		{KubeletFlags, strings.Repeat("--v=1 ", 1000), "limit is 4096"},
		{APINames, "k8s.example.com:6443", "has a port"},
		{APINames, "bücher.example", "not a host name"},
		{Endpoint, "http://k8s.example.com", "must be HOST"},
		{Endpoint, "https://k8s.example.com/api", "must be HOST"},
		{Endpoint, "https://me:pw@k8s.example.com", "must be HOST"},
		{Endpoint, "k8s.example.com:0", "port from 1"},
	} {
		if _, err := Read(Values{tt.name: tt.text}); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s=%.60s: got %v, want %q", tt.name, tt.text, err, tt.want)
		}
	}
}

func TestOfGroup(t *testing.T) {
	c := &model.Cluster{
		Settings: Values{MaxPods: "200", FeatureGates: "A=true", SchedulerFlags: "--v=2", Endpoint: "k8s.example.com", Sysctls: ""},
		Pools:    []model.Pool{{Name: "db", Settings: Values{MaxPods: "110", Sysctls: "a.b=1"}}},
	}
	for pool, want := range map[string]Values{
		"":   {MaxPods: "200", FeatureGates: "A=true", SchedulerFlags: "--v=2"},
		"db": {FeatureGates: "A=true", Sysctls: "a.b=1"},
	} {
		if got := OfGroup(c, pool); !maps.Equal(got, want) {
			t.Errorf("pool %q: got %v, want %v", pool, got, want)
		}
	}
}

// Scripts and systemd split flags at white space, and read sysctls by the line.
func FuzzRead(f *testing.F) {
	f.Add(`--a=b --c "d",e`)
	f.Add("a.b = 1 2\nc.d=3")
	f.Fuzz(func(t *testing.T, text string) {
		for _, described := range table {
			s, err := Read(Values{described.Name: text})
			if err != nil && !strings.Contains(err.Message, described.Name) {
				t.Errorf("got %v, want it to name %s", err, described.Name)
			}
			for _, flag := range s.Flags[described.Name] {
				if strings.ContainsAny(flag.String(), " \t\n\"'\\$") {
					t.Errorf("got the flag %q, want a single plain word", flag)
				}
			}
			if strings.ContainsAny(fmt.Sprint(s.Sysctls), "\n|") {
				t.Errorf("got the sysctls %q, want plain lines", s.Sysctls)
			}
		}
	})
}
