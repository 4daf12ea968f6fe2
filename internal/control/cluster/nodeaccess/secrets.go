package nodeaccess

import (
	"slices"

	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/servicing"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/store"
)

// Masker returns a masker for all secrets that the server knows a cluster to have.
func (s *Service) Masker(clusterID string) (mask.Masker, error) {
	in, err := servicing.Inspect(s.Core, clusterID)
	if err != nil {
		return mask.Masker{}, err
	}
	return newSecrets(s.Store, in.View).masker()
}

// secrets collects those of a cluster for as long as a user follows a log.
type secrets struct {
	store     store.Reader
	clusterID string
	all       []string // sorted
	current   *mask.Masker
}

func newSecrets(r store.Reader, v kind.View) *secrets {
	s := &secrets{store: r, clusterID: v.Cluster.ID}
	for _, secret := range v.Secrets {
		s.all = append(s.all, mask.Lines(string(secret.Key))...)
	}
	for _, n := range v.Nodes {
		if n.Plan != nil {
			s.all = append(s.all, n.Plan.Secrets()...)
		}
		if n.Report != nil {
			s.all = append(s.all, n.Report.Secrets()...)
		}
	}
	slices.Sort(s.all)
	s.all = slices.Compact(s.all)
	return s
}

// masker includes the passwords that were created since the last call.
func (s *secrets) masker() (mask.Masker, error) {
	passwords, err := clusters.Passwords(s.store, s.clusterID)
	if err != nil {
		return mask.Masker{}, err
	}
	for _, password := range passwords {
		if i, known := slices.BinarySearch(s.all, password); !known {
			s.all, s.current = slices.Insert(s.all, i, password), nil
		}
	}
	if s.current == nil {
		s.current = new(mask.New(s.all))
	}
	return *s.current, nil
}
