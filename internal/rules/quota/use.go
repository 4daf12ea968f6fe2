package quota

import "github.com/pleiad/pleiad/internal/model"

// Uses divides each limit into parts, in the limit's unit. used is the part of taken that is
// not merely reserved.
func Uses(limits, taken, used, requested Set) []model.QuotaUse {
	uses := []model.QuotaUse{}
	for _, key := range limits.Keys() {
		limit := limits[key]
		value := func(n int64) float64 { return Amount{max(n, 0), limit.unit}.Value() }
		inUse := min(used[key].n, taken[key].n)
		uses = append(uses, model.QuotaUse{
			Key: key, Unit: limit.unit, Limit: limit.Value(),
			Used: value(inUse), Reserved: value(taken[key].n - inUse), Free: value(limit.n - taken[key].n),
			Requested: value(requested[key].n),
		})
	}
	return uses
}
