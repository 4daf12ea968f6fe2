package simnode

import (
	"encoding/json"

	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// ObserveAddOns reports that the add-ons in a plan have been applied and are healthy.
func ObserveAddOns(p plan.Plan) []plan.Observed {
	for _, s := range p.Steps {
		var requests []addon.Request
		if len(s.Files) == 0 || s.Files[0].Path != addon.RequestFile || json.Unmarshal(s.Files[0].Content, &requests) != nil {
			continue
		}
		status := map[string]addon.Status{}
		for _, r := range requests {
			status[r.Name] = addon.Status{Revision: r.Revision}
		}
		output, _ := json.Marshal(status) // it has only strings
		return []plan.Observed{{ID: addon.Observation, Output: string(output)}}
	}
	return nil
}
