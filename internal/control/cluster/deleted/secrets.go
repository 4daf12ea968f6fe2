package deleted

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"maps"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/store"
)

// bequeath moves the secrets and the history of a deleted cluster to the one that takes its place. The certificates of
// nodes stay behind, because they name old addresses.
func bequeath(tx *store.Tx, fromID, toID string) error {
	old, err := clusters.Secrets.Get(tx, fromID)
	if err == nil {
		heir := *old
		heir.ClusterID, heir.Secrets = toID, maps.Clone(old.Secrets)
		maps.DeleteFunc(heir.Secrets, func(_ string, s kind.Secret) bool { return isLeaf(s) })
		err = clusters.Secrets.Put(tx, &heir)
	}

	if err := errors.Join(store.IgnoreNotFound(err), history.Copy(tx, fromID, toID)); err != nil {
		return err
	}
	return clusters.Erase(tx, fromID)
}

func isLeaf(s kind.Secret) bool {
	block, _ := pem.Decode(s.Certificate)
	if block == nil {
		return false
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	return err == nil && !certificate.IsCA
}
