package quota

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// KeyPercent reserves a percentage of every limit of a ticket.
const KeyPercent = "subdivide.percent"

// ErrReturnedTooMuch is returned by Return together with a valid result.
var ErrReturnedTooMuch = errors.New("more quota returned than was used")

// Check reports whether usage plus request is within limits. The error is a QuotaError that
// names every exceeded limit. Its data has Photon's fields limit, usage and newUsage for
// the first exceeded key, and the keys as key and keys. An InvalidEntity error names a key
// with incompatible units, or a usage above MaxBytes or MaxCount.
func Check(limits, usage, request Set) error {
	_, err := Reserve(limits, usage, request)
	return err
}

// Reserve returns usage plus request, each key in the unit of its limit. It returns the
// same errors as Check.
func Reserve(limits, usage, request Set) (Set, error) {
	sum := maps.Clone(usage)
	if sum == nil {
		sum = make(Set, len(request))
	}
	var exceeded []string
	for _, k := range request.Keys() {
		asked := request[k]
		limit, limited := limits[k]
		if limited && !limit.sameSort(asked) {
			return nil, mismatch(k, limit, asked).WithAction("correct the unit of the limit or of the flavor's cost; their warnings say which is wrong")
		}
		if limited && asked.n > 0 && usage[k].n+asked.n > limit.n {
			exceeded = append(exceeded, k)
			continue
		}
		a, err := plus(k, usage[k], asked)
		if err != nil {
			return nil, err
		}
		if limited {
			a = a.in(limit.unit)
		}
		sum[k] = a
	}
	if exceeded != nil {
		return nil, refuse(limits, usage, request, exceeded)
	}
	return sum, nil
}

func refuse(limits, usage, request Set, keys []string) *model.Error {
	parts := make([]string, len(keys))
	for i, k := range keys {
		used := Amount{usage[k].n, limits[k].unit}
		needed := Amount{usage[k].n + request[k].n, limits[k].unit}
		parts[i] = fmt.Sprintf("%s needs %s, limit is %s (%s in use, %s requested)",
			k, needed.Text(), limits[k].Text(), used.Text(), request[k].Text())
	}
	first := keys[0]
	limit := limits[first]
	return model.Errorf(model.CodeQuotaError, "quota exceeded: %s", strings.Join(parts, "; ")).
		With("key", first).
		With("keys", strings.Join(keys, ",")).
		With("limit", limit.String()).
		With("usage", Amount{usage[first].n, limit.unit}.String()).
		With("newUsage", Amount{usage[first].n + request[first].n, limit.unit}.String()).
		WithAction("request less, delete unused objects, or raise the limit: a tenant's owners can for its projects, and administrators for a tenant")
}

// Within adds the owner of the limits to an error of Reserve.
func Within(err error, owner string) error {
	refusal := *model.AsError(err)
	refusal.Message += " in " + owner
	return &refusal
}

// Relimit returns usage under new limits, each key in the unit of its limit. The error is a
// QuotaError that names every limit below the present usage, with the same data as Check,
// or an InvalidEntity that names a key with incompatible units.
func Relimit(field string, limits, usage Set) (Set, error) {
	out := limits.Zero()
	var over, parts []string
	for _, k := range usage.Keys() {
		used := usage[k]
		limit, limited := limits[k]
		switch {
		case !limited:
			if used.n > 0 {
				out[k] = used
			}
			continue
		case used.n == 0: // it has the unit of the previous limit, which may have been wrong
			continue
		case !limit.sameSort(used):
			return nil, mismatch(k, limit, used)
		case used.n > limit.n:
			over = append(over, k)
			parts = append(parts, fmt.Sprintf("%s cannot be %s: %s in use", k, limit.Text(), used.Text()))
		}
		out[k] = used.in(limit.unit)
	}
	if over == nil {
		return out, nil
	}
	first := over[0]
	limit, used := limits[first], usage[first].in(limits[first].unit)
	return nil, model.Errorf(model.CodeQuotaError, "%s: %s", field, strings.Join(parts, "; ")).
		With("key", first).With("keys", strings.Join(over, ",")).
		With("limit", limit.String()).With("usage", used.String()).With("newUsage", used.String()).
		WithAction("delete unused objects first, or choose a higher limit")
}

// Return subtracts a reserved amount from usage. It omits keys without a limit that are no
// longer used. If more is returned than was used, the usage of that key becomes zero and
// the error is ErrReturnedTooMuch. The result is valid nevertheless, so callers log the
// error and continue: it means that the ledger was wrong before.
func Return(limits, usage, amount Set) (Set, error) {
	rest := maps.Clone(usage)
	if rest == nil {
		rest = Set{}
	}
	var wrong []string
	for _, k := range amount.Keys() {
		a, back := rest[k], amount[k]
		if back.n > a.n || !a.sameSort(back) {
			wrong = append(wrong, fmt.Sprintf("%s: %s of %s", k, back, a))
			back.n = a.n
		}
		a.n -= back.n
		limit, limited := limits[k]
		switch {
		case limited:
			rest[k] = a.in(limit.unit)
		case a.n == 0:
			delete(rest, k)
		default:
			rest[k] = a
		}
	}
	if wrong != nil {
		return rest, fmt.Errorf("%w (%s)", ErrReturnedTooMuch, strings.Join(wrong, ", "))
	}
	return rest, nil
}

// Subdivide returns the limits of a project that reserves a part of a ticket. lines is
// either one line of KeyPercent, or limits with every key of the ticket, because a missing
// key would be unlimited in the project. The caller must then Check the result against what
// the ticket has left. Errors start with field.
func Subdivide(field string, ticketLimits Set, lines []model.QuotaLineItem) (Set, error) {
	s, err := Parse(field, lines)
	if err != nil {
		return nil, err
	}
	if percent, ok := s[KeyPercent]; ok {
		if len(s) != 1 {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s must be either one line of %s or limits, not both", field, KeyPercent)
		}
		if percent.n == 0 || percent.n > 100*thousand {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s[0] (%s) must be greater than 0 and at most 100 (was %s)", field, KeyPercent, percent.Text())
		}
		return ticketLimits.Percent(percent), nil
	}
	var missing []string
	for _, k := range ticketLimits.Keys() {
		if _, ok := s[k]; !ok {
			missing = append(missing, k)
		}
	}
	if missing != nil {
		list := strings.Join(missing, ", ")
		return nil, model.Errorf(model.CodeInvalidTicketSubdivide,
			"%s must include every key of the resource ticket's limits; missing: %s", field, list).
			With("missingLimit", list).
			WithAction("add the missing keys, or use one line of %s", KeyPercent)
	}
	return s, nil
}

// Left returns limits minus usage.
func Left(limits, usage Set) Set {
	out := make(Set, len(limits))
	for k, limit := range limits {
		out[k] = Amount{max(limit.n-usage[k].n, 0), limit.unit}
	}
	return out
}

// Unlimited returns the usage of the keys that the ticket limits but the project does not.
func Unlimited(ticketLimits, limits, usage Set) Set {
	out := Set{}
	for k, limit := range ticketLimits {
		used, isUsed := usage[k]
		if _, has := limits[k]; has {
			continue
		}
		if out[k] = used; !isUsed {
			out[k] = Amount{0, limit.unit}
		}
	}
	return out
}
