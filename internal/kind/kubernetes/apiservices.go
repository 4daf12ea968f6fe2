package kubernetes

import (
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
)

// An APIService passes a part of the API on to a user's pods. While they do not answer, Kubernetes deletes
// no namespace, because it cannot list all that is in one. Pleiad names the service, and leaves it as it is.

// seenUnavailable starts the first line of essentialsScript.
const seenUnavailable = "unavailable "

// cutDeadService separates the name of a dead APIService, or "", from the rest of an observation.
func cutDeadService(s lifecycle.Sight) (name string, rest lifecycle.Sight) {
	if text, found := strings.CutPrefix(s.Output, seenUnavailable); found {
		name, s.Output, _ = strings.Cut(text, "\n")
	}

	return name, s
}

func (s *system) reviewConditions() []model.Condition {
	finding := ""
	if s.deadService != "" {
		finding = fmt.Sprintf("the APIService %[1]s does not answer, so no namespace can be deleted; "+
			"start its pods, or run 'kubectl delete apiservice %[1]s'", s.deadService)
	}

	return lifecycle.OwnersChanges.Conditions(s.cluster, s.sight, finding)
}
