package main

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

func parse[T any](t testing.TB, text string) (v T) {
	t.Helper()
	data, err := yaml.YAMLToJSON([]byte(text))
	if err == nil {
		err = json.Unmarshal(data, &v)
	}
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// example has the pods web and db on this node, one that is starting, and one on another node.
func example(t testing.TB) cluster {
	return cluster{
		namespaces: parse[[]object](t, `[{metadata: {name: shop}}, {metadata: {name: ops, labels: {team: ops}}}]`),
		pods: parse[[]pod](t, `
- {metadata: {namespace: shop, labels: {app: web}}, spec: {nodeName: here}, status: {podIP: 100.64.0.2}}
- metadata: {namespace: shop, labels: {app: db}}
  spec: {nodeName: here, containers: [{ports: [{name: sql, protocol: UDP, containerPort: 81}]}]}
  status: {podIP: 100.64.0.3}
- {metadata: {namespace: shop, labels: {app: new}}, spec: {nodeName: here}}
- {metadata: {namespace: shop, labels: {app: web}}, status: {podIP: 100.64.1.2, phase: Succeeded}}
- {metadata: {namespace: ops, labels: {app: web}}, status: {podIP: 100.64.1.2}}`),
	}
}

// TestRules loads the rules into the kernel and sends packets through them.
func TestRules(t *testing.T) {
	node := wiretest.New(t)
	node.Shell(t, `for i in 0 1; do ip link add cni$i up type bridge; ip address add 100.64.$i.1/24 dev cni$i; done
		echo 1 >/proc/sys/net/ipv4/ip_forward; echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables`)
	spaces, addresses := map[string]wiretest.Namespace{"node": node}, map[string]string{}
	for name, at := range map[string]string{"web": "0.2", "db": "0.3", "new": "0.4", "remote": "1.2"} {
		addresses[name] = "100.64." + at
		spaces[name] = node.Plug(t, "cni"+at[:1], "to-"+name, addresses[name]+"/24")
		spaces[name].Shell(t, "ip route add default via 100.64.$1.1", at[:1])
	}
	spaces["forger"], addresses["forger"] = node.Plug(t, "cni0", "to-forger", "100.64.1.9/16"), "100.64.1.9"
	spaces["forger"].Shell(t, `ip neighbour add 100.64.0.3 dev eth0 lladdr "$1"`, spaces["db"].Interface(t, "eth0").HardwareAddr.String())

	const toDB = "podSelector: {matchLabels: {app: db}}, policyTypes: [Ingress]"
	const fromWeb = "podSelector: {matchLabels: {app: web}}, policyTypes: [Egress]"
	for _, c := range []struct{ name, specs, allowed, denied string }{
		{"deny all ingress", "podSelector: {}, policyTypes: [Ingress]", "node db 80, web remote 80", "web db 80, remote db 80, web new 80"},
		{"no policies", "", "web db 80, remote db 80, web new 80, new remote 80, forger db 80", ""},
		{"pods of the same namespace", toDB + ", ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]",
			"web db 80, remote web 80, remote new 80", "remote db 80, new db 80"},
		{"pods of another namespace", toDB + ", ingress: [{from: [{namespaceSelector: {matchLabels: {team: ops}}, podSelector: {}}]}]", "remote db 80", "web db 80"},
		{"a peer that selects nothing", toDB + ", ingress: [{from: [{podSelector: {matchLabels: {app: none}}}]}]", "", "web db 80"},
		{"addresses", toDB + `, ingress: [{from: [{ipBlock: {cidr: 0.0.0.0/0, except: [100.64.0.2/32]}}, {ipBlock: {cidr: "::/0"}}]}]`,
			"remote db 80", "web db 80, forger db 80"},
		{"ports", toDB + ", ingress: [{ports: [{protocol: TCP}, {protocol: SCTP, port: 80}, {protocol: UDP, port: sql}, {protocol: UDP, port: 90, endPort: 92}]}]",
			"web db 81, web db 92", "web db 80, web db 93"},
		{"policies add up", toDB + "\n" + toDB + ", ingress: [{}]", "web db 80", ""},
		{"egress", fromWeb + ", egress: [{to: [{podSelector: {}}], ports: [{protocol: UDP, port: 80}]}]", "web db 80, remote web 80", "web remote 80, web db 81"},
		{"both ends must agree", toDB + "\n" + fromWeb + ", egress: [{}]", "web remote 80", "web db 80"},
		{"a starting pod", "podSelector: {matchLabels: {app: new}}, policyTypes: [Egress], egress: [{ports: [{protocol: UDP, port: 53}]}]",
			"new remote 53, web remote 80", "new remote 80"},
	} {
		t.Run(c.name, func(t *testing.T) {
			objects := example(t)
			for spec := range strings.Lines(c.specs) {
				objects.policies = append(objects.policies, parse[policy](t, "{metadata: {namespace: shop}, spec: {"+spec+"}}"))
			}
			node.Do(t, func() error { return load(t.Context(), objects.ruleset("here")) })
			for want, list := range map[bool]string{true: c.allowed, false: c.denied} {
				for packet := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
					var from, to string
					var port int
					if _, err := fmt.Sscan(packet, &from, &to, &port); err != nil {
						t.Fatal(err)
					}
					wiretest.Datagram{From: spaces[from], To: spaces[to], Destination: addresses[to], Port: port}.Expect(t, packet, want)
				}
			}
		})
	}
}

func TestExpressions(t *testing.T) {
	for operator, want := range map[string][3]bool{
		"In": {true, false, false}, "NotIn": {false, true, true}, "Exists": {true, true, false}, "DoesNotExist": {false, false, true},
	} {
		s := parse[*selector](t, "matchExpressions: [{key: app, values: [web], operator: "+operator+"}]")
		if got := [3]bool{s.matches(map[string]string{"app": "web"}), s.matches(map[string]string{"app": "db"}), s.matches(nil)}; got != want {
			t.Errorf("%s for the value, another value and no label: got %v, want %v", operator, got, want)
		}
	}
}

// FuzzRuleset checks that no string in a policy or a pod can add commands for nft.
func FuzzRuleset(f *testing.F) {
	f.Add("100.64.0.0/24")
	f.Add("::1%;flush ruleset")
	c := example(f)
	c.policies = parse[[]policy](f, "[{metadata: {namespace: shop}, spec: {policyTypes: [Ingress]}}]")
	harmless := regexp.MustCompile(`^((add|delete) \w+ inet network-policy[\w .,/{}!=-]*(; })?\n)+$`)
	f.Fuzz(func(t *testing.T, text string) {
		c.pods[0].Status.PodIP = text
		c.policies[0].Spec.Ingress = []rule{{
			From:  []peer{{IPBlock: &block{CIDR: text}}, {IPBlock: &block{CIDR: "0.0.0.0/0", Except: []string{text}}}},
			Ports: []port{{Protocol: text}, {Protocol: "UDP", Port: text}},
		}}
		if got := c.ruleset("here"); !harmless.MatchString(got) {
			t.Errorf("got\n%s\nwant only commands for our table", got)
		}
	})
}

func TestEvents(t *testing.T) {
	var m mirror[pod]
	stream := func(text string) *json.Decoder { return json.NewDecoder(strings.NewReader(text)) }
	if err := m.readList(stream(`{"items": [{"metadata": {"name": "old"}}]}`)); err != nil {
		t.Fatal(err)
	}
	err := m.readEvents(stream(`{"type": "ADDED", "object": {"metadata": {"name": "new"}}}
		{"type": "DELETED", "object": {"metadata": {"name": "old"}}}
		{"type": "BOOKMARK", "object": {"metadata": {"resourceVersion": "7"}}}
		{"type": "ERROR", "object": {"status": "Failure", "code": 410}}`))
	if got := m.items(); err == nil || len(got) != 1 || got[0].Metadata.Name != "new" || m.version != "7" {
		t.Errorf("got %v at version %s and error %v, want only pod new at version 7, and an error", got, m.version, err)
	}
}
