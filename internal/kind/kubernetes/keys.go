package kubernetes

import (
	"crypto/sha256"
	"encoding/json"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// Names of the keys that owners can rotate.
const (
	keyCA              = "ca"
	keyEtcdCA          = "etcd-ca"
	keyServiceAccounts = "service-accounts"
	keySecrets         = "secrets"
	keyUserTokens      = "user-tokens"
)

var keyOfSecret = map[string]string{
	secretCA: keyCA, secretFrontProxyCA: keyCA, secretEtcdCA: keyEtcdCA, secretEtcdPeerCA: keyEtcdCA,
	secretServiceAccount: keyServiceAccounts, secretEncryption: keySecrets, secretUserTokens: keyUserTokens,
}

func keyOf(secret string) string { return keyOfSecret[secret] }

var _ kind.Rotator = Kind{}

// Keys implements kind.Rotator.
func (Kind) Keys(v kind.View) []kind.Key {
	all := []kind.Key{
		{Name: keyCA, Description: "the CAs of the API, of kubelets, of add-ons and of admin.conf", Announced: true, CA: secretCA},
		{Name: keyServiceAccounts, Description: "signs the tokens of service accounts"},
	}
	if hardened(&v) {
		all = append(all,
			kind.Key{Name: keySecrets, Description: "encrypts Secrets in etcd"},
			kind.Key{Name: keyUserTokens, Description: "signs the tokens of Pleiad's users"})
	}
	if v.Cluster.ProviderID != "" {
		return all
	}

	etcd := kind.Key{Name: keyEtcdCA, Description: "the CAs of etcd"}
	if len(v.Users) > 0 {
		etcd.Obstacle = model.Errorf(model.CodeStateError, "other clusters use the etcd nodes, and their API servers would not restart with a new CA").
			WithAction("restore their backups into clusters with an etcd of their own, and delete them")
	}
	return append(all, etcd)
}

// secretsKeys returns the keys that may have encrypted a cluster's Secrets, beginning with the one in use.
func secretsKeys(ring kind.Keyring) []kind.Secret {
	all := ring.Trusted(secretEncryption)
	for _, name := range ring.EarlierNames() {
		all = append(all, ring.Stored[name])
	}
	return all
}

// SecretsKeys returns the keys that decrypt the Secrets in a backup with this origin.
func SecretsKeys(origin kind.Origin) [][32]byte {
	return deriveKeys(secretsKeys(kind.Keyring{Stored: origin.Secrets}))
}

func deriveKeys(tokens []kind.Secret) (keys [][32]byte) {
	for _, s := range tokens {
		keys = append(keys, sha256.Sum256([]byte(s.Token)))
	}
	return keys
}

// originSecrets returns what a backup needs to be read.
func originSecrets(v kind.View) map[string]kind.Secret {
	inUse := v.Secret(secretEncryption)
	all := map[string]kind.Secret{secretEncryption: inUse}
	for _, s := range secretsKeys(v.Keyring()) {
		if s.Token != inUse.Token {
			all[kind.Earlier(s)] = s
		}
	}
	return all
}

// earlierRequests keep the keys of a restored backup until no Secret needs them.
func (s *situation) earlierRequests() (requests []kind.Request) {
	names, leader := s.View.Keyring().EarlierNames(), s.Control.Leader
	isRewritten := leader != nil && leader.Did(stepRestoredKeys) &&
		nodestate.Variable(leader.Told(stepRestoredKeys), earlierVariable) == shortHash(names)
	if isRewritten && s.View.Cluster.Restore == nil {
		return nil
	}

	for _, name := range names {
		requests = append(requests, kind.Request{Name: name, Token: "x"})
	}
	return requests
}

// userTokenKeys returns the JSON Web Key Set with all keys that may have signed a user's token.
func userTokenKeys(v *kind.View) []byte {
	trusted := v.Keyring().Trusted(secretUserTokens)
	if len(trusted) == 1 {
		return trusted[0].PublicKey
	}

	type keySet struct {
		Keys []json.RawMessage `json:"keys"`
	}
	var all keySet
	for _, s := range trusted {
		var one keySet
		_ = json.Unmarshal(s.PublicKey, &one) // the controller has encoded it
		all.Keys = slices.Concat(all.Keys, one.Keys)
	}
	return mustJSON(all)
}
