package kubesettings

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// Pair is a key with its value.
type Pair struct{ Key, Value string }

// pairStart matches a key, and what separates it from the previous value and from its own. The kubelet's
// flags write thresholds with <.
var pairStart = regexp.MustCompile(`(?:^|[\s,;]+)([A-Za-z][\w./-]*)\s*[=<]\s*`)

// readPairs reads KEY=VALUE pairs. A value ends where the next key starts, so it can have spaces and commas.
func readPairs(text, example string) (pairs []Pair, _ error) {
	text = strings.Trim(text, ", \t\r\n")
	starts := pairStart.FindAllStringSubmatchIndex(text, -1)
	if len(starts) == 0 || starts[0][0] > 0 {
		return nil, fmt.Errorf("must have pairs such as %s (was %q)", example, model.Clip(text))
	}
	for i, at := range starts {
		end := len(text)
		if i+1 < len(starts) {
			end = starts[i+1][0]
		}
		p := Pair{text[at[2]:at[3]], strings.Join(strings.Fields(strings.Trim(text[at[1]:end], `"'`)), " ")}
		if slices.ContainsFunc(pairs, func(o Pair) bool { return o.Key == p.Key }) {
			return nil, fmt.Errorf("has %s twice; remove one of them", model.Clip(p.Key))
		}
		pairs = append(pairs, p)
	}
	return pairs, nil
}

var (
	sysctlKey   = regexp.MustCompile(`^[a-z]+(\.[\w-]+)+$`)
	sysctlValue = regexp.MustCompile(`^[\w ,.:/%-]+$`)
)

// protectedSysctls are refused with these reasons.
var protectedSysctls = protections{
	{"pods and Services need its present value",
		`net\.ipv4\.ip_forward|net\.ipv4\.conf\.[^.]+\.(forwarding|arp_ignore|arp_announce)|net\.bridge\.bridge-nf-call-iptables`},
	{"the kubelet sets it", `kernel\.(panic|panic_on_oops|keys\.root_max(keys|bytes))|vm\.(overcommit_memory|panic_on_oom)`},
	{"the kernel would run that program as root", `kernel\.(modprobe|hotplug|poweroff_cmd)`},
	{"it could not be rolled back", `kernel\.modules_disabled`},
	{"Pleiad names the nodes", `kernel\.hostname`},
}.compiled()

func readSysctls(s *Settings, text string) error {
	pairs, err := readPairs(text, "vm.max_map_count=262144")
	if err != nil {
		return err
	}
	for _, p := range pairs {
		p.Key = strings.ReplaceAll(strings.ToLower(p.Key), "/", ".")
		switch why := protectedSysctls.reason(p.Key); {
		case !sysctlKey.MatchString(p.Key):
			return fmt.Errorf("has %q, which is not the name of a sysctl such as vm.max_map_count", model.Clip(p.Key))
		case why != "":
			return fmt.Errorf("cannot have %s, because %s; remove it", p.Key, why)
		case !sysctlValue.MatchString(p.Value):
			return fmt.Errorf("needs a value for %s that has only letters, digits, spaces and ,.:/%%_- (was %q)", model.Clip(p.Key), model.Clip(p.Value))
		}
		s.Sysctls = append(s.Sysctls, p)
	}
	return nil
}

var gateName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9]*$`)

var protectedGates = protections{{"nodes in system containers need KubeletInUserNamespace", `KubeletInUserNamespace|AllBeta`}}.compiled()

func readFeatureGates(s *Settings, text string) error {
	pairs, err := readPairs(text, "NAME=true")
	if err != nil {
		return err
	}
	s.Kubelet.FeatureGates = map[string]bool{}
	var gates []string
	for _, p := range pairs {
		on, err := input.Bool(p.Value)
		switch why := protectedGates.reason(p.Key); {
		case err != nil || !gateName.MatchString(p.Key):
			return fmt.Errorf("must have pairs such as NAME=true (was %q)", model.Clip(p.Key+"="+p.Value))
		case why != "":
			return fmt.Errorf("cannot have %s, because %s; remove it", p.Key, why)
		}
		s.Kubelet.FeatureGates[p.Key], gates = on, append(gates, fmt.Sprint(p.Key, "=", on))
	}
	s.Flags[FeatureGates] = []Flag{{"feature-gates", strings.Join(gates, ",")}}
	return nil
}
