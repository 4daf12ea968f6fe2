package kubesettings

import (
	"regexp"
	"strings"
)

// protections pair a reason with the pattern of the names that users cannot set.
type protections []struct{ why, pattern string }

type protectedNames []protectedName

type protectedName struct {
	why   string
	names *regexp.Regexp
}

func (all protections) compiled() (compiled protectedNames) {
	for _, p := range all {
		compiled = append(compiled, protectedName{p.why, regexp.MustCompile(`^(?:` + strings.Join(strings.Fields(p.pattern), "|") + `)$`)})
	}
	return compiled
}

// reason returns why a name is protected, or "".
func (all protectedNames) reason(name string) string {
	for _, p := range all {
		if p.names.MatchString(name) {
			return p.why
		}
	}
	return ""
}

const (
	forAccess   = "Pleiad's access control depends on it"
	forNetwork  = "the cluster's addresses and certificates depend on it"
	forUpgrades = "upgrades and repairs depend on it"
)

// protectedInAll applies to the flags of all programs.
var protectedInAll = protections{
	{"the setting featureGates has it", `feature-gates`},
	{"it keeps the program from running", `help version write-config-to runonce`},
	{forAccess, `anonymous-auth authentication-.*(config|config-file|kubeconfig|lookup|failure) authentication-token-webhook
		authorization-(mode|.*config|.*file|always-allow-paths) client-ca-file requestheader-.* kubeconfig bootstrap-kubeconfig master`},
	{forNetwork, `secure-port cert-dir tls-(cert-file|private-key-file|sni-cert-key) service-cluster-ip-range cloud-(provider|config)`},
	{forUpgrades, `config config-dir emulated-version min-compatibility-version leader-elect leader-elect-resource-.*`},
}.compiled()

// protectedFlags applies to one program, by the name of its setting.
var protectedFlags = map[string]protectedNames{
	APIServerFlags: protections{
		{forAccess, `oidc-.* token-auth-file api-audiences service-account-(issuer|key-file|lookup|signing-.*) kubelet-(client-.*|certificate-authority)
			proxy-client-.* admission-control admission-control-config-file`},
		{"the audit log depends on it", `audit-log-path audit-policy-file`},
		{"the cluster's data and backups depend on it", `etcd-(cafile|certfile|keyfile|prefix|servers.*|compaction-interval) encryption-.* storage-(backend|media-type)`},
		{forNetwork, `advertise-address bind-address endpoint-reconciler-type kubelet-preferred-address-types egress-selector-config-file`},
		{"the cluster's own components depend on it", `allow-privileged enable-garbage-collector`},
	}.compiled(),
	ControllerManagerFlags: protections{
		{forAccess, `cluster-signing-.*-file root-ca-file service-account-private-key-file use-service-account-credentials`},
		{forNetwork, `allocate-node-cidrs cidr-allocator-type cluster-(cidr|name) node-cidr-mask-size.*`},
		{forUpgrades, `controllers enable-garbage-collector`},
	}.compiled(),
	KubeletFlags: protections{
		{"the setting maxPods has it", `max-pods`},
		{"the setting systemReserved has it", `system-reserved`},
		{"the setting kubeReserved has it", `kube-reserved`},
		{"the setting evictionHard has it", `eviction-hard`},
		{"the setting cpuManagerPolicy has it", `cpu-manager-policy`},
		{"the labels and taints of a pool have it", `node-labels register-with-taints`},
		{forAccess, `read-only-port manifest-url.* pod-manifest-path experimental-mounter-path rotate-.*certificates`},
		{forNetwork, `address port enable-server node-ip hostname-override cluster-(dns|domain) pod-cidr resolv-conf`},
		{forUpgrades, `register-node healthz-.* root-dir container-runtime-endpoint image-service-endpoint cgroup-(driver|root) cgroups-per-qos
			enable-controller-attach-detach`},
	}.compiled(),
}

var (
	// harmfulPlugins cannot be enabled.
	harmfulPlugins = protections{
		{"no registry has the images of the cluster's own components", `AlwaysPullImages`},
		{"it refuses every change", `AlwaysDeny`},
	}.compiled()
	// neededPlugins cannot be disabled.
	neededPlugins = protections{
		{forAccess, `NodeRestriction PodSecurity ServiceAccount Certificate.*`},
		{forUpgrades, `Priority TaintNodesByCondition`},
	}.compiled()
	// neededAPIs cannot be turned off.
	neededAPIs = protections{{"the cluster's own components use it", `api/(all|ga|legacy) (.*/)?v\d+(/.*)?`}}.compiled()
)
