package kubernetes

import (
	_ "embed"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A hardened API server accepts users' tokens, enforces Pod Security, keeps an audit log and
// encrypts secrets. A node is hardened from its creation or never, so running API servers are
// not reconfigured. An older cluster becomes hardened as its nodes are replaced.

const (
	apiServerConfigVersion = "apiserver.config.k8s.io/v1"

	apiServerDir       = "/etc/kubernetes/apiserver"
	authenticationFile = apiServerDir + "/authentication.json"
	admissionFile      = apiServerDir + "/admission.yaml"
	auditPolicyFile    = apiServerDir + "/audit.yaml"
	encryptionFile     = apiServerDir + "/encryption.json"
	auditLogDir        = "/var/log/kubernetes"

	conditionHardened = "Hardened"
)

var (
	//go:embed apiserver/admission.yaml
	admissionConfig []byte
	//go:embed apiserver/audit.yaml
	auditPolicy []byte
)

// hardened reports whether all API servers are hardened, including those that are leaving.
func hardened(v *kind.View) bool {
	return v.Cluster.Hardened && !slices.ContainsFunc(v.Nodes, func(n kind.Node) bool { return n.VM.Role == RoleMaster && !n.VM.Hardened })
}

func hardenedAPIServer(node *model.VM) component {
	return component{
		ExtraArgs: slices.Concat([]argument{
			{"authentication-config", authenticationFile},
			{"admission-control-config-file", admissionFile},
			{"encryption-provider-config", encryptionFile},
			{"encryption-provider-config-automatic-reload", "true"},
			{"audit-policy-file", auditPolicyFile},
			{"audit-log-path", auditLogDir + "/audit.log"},
		}, auditLogLimits(node), []argument{{"audit-log-compress", "true"}}),
		ExtraVolumes: []volume{
			{Name: "configuration", HostPath: apiServerDir, MountPath: apiServerDir, PathType: "Directory", ReadOnly: true},
			{Name: "audit-log", HostPath: auditLogDir, MountPath: auditLogDir, PathType: "DirectoryOrCreate"},
		},
	}
}

func hardeningFiles(v *kind.View) []plan.File {
	// All keys have one name, and the API server tries each. So a value does not depend on the generation that its key has in a cluster.
	var keys []object
	for _, key := range deriveKeys(secretsKeys(v.Keyring())) {
		keys = append(keys, object{"name": "pleiad", "secret": key[:]})
	}

	providers := []object{{"secretbox": object{"keys": keys}}, {"identity": object{}}}
	if !hardened(v) {
		// The first provider writes, and older API servers can read only plain text.
		slices.Reverse(providers)
	}
	return []plan.File{
		{Path: admissionFile, Mode: "0644", Content: admissionConfig},
		{Path: auditPolicyFile, Mode: "0644", Content: auditPolicy},
		{Path: encryptionFile, Mode: "0600", Content: mustJSON(object{
			"apiVersion": apiServerConfigVersion,
			"kind":       "EncryptionConfiguration",
			"resources":  []object{{"resources": []string{"secrets"}, "providers": providers}},
		})},
	}
}

// hardeningConditions returns a condition, unless the cluster has always been hardened.
func hardeningConditions(v *kind.View) []model.Condition {
	switch {
	case !hardened(v):
		return []model.Condition{{Type: conditionHardened, Status: "False", Reason: "OlderNodes",
			Message: "some API servers have no Pod Security, audit log or encryption; replace them with 'pleiad cluster change-version CLUSTER --harden'"}}
	case slices.ContainsFunc(v.Cluster.Conditions, func(c model.Condition) bool { return c.Type == conditionHardened }):
		return []model.Condition{{Type: conditionHardened, Status: "True", Reason: "AllNodes",
			Message: "all API servers enforce Pod Security, keep an audit log and encrypt the secrets that they write"}}
	}
	return nil
}
