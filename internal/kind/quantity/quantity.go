// Package quantity reads the quantities of Kubernetes, such as 100m and 2Gi, with Kubernetes' own
// library. It adds the limits that text from users and their nodes needs. The package is pure.
package quantity

import (
	"fmt"
	"regexp"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/pleiad/pleiad/internal/model"
)

// Max is more than any node has, and keeps sums from overflowing.
const Max = 1 << 60

const maxLength = 40

// The library computes exactly, which takes minutes for 1e-999999999.
var hugeExponent = regexp.MustCompile(`[eE][+-]?\d{3}`)

// Milli returns a quantity in thousandths, at most Max. The error completes a sentence that starts with its name.
func Milli(text string) (int64, error) {
	if len(text) > maxLength || hugeExponent.MatchString(text) {
		return 0, invalid(text)
	}
	q, err := resource.ParseQuantity(text)
	switch {
	case err != nil || q.Sign() < 0:
		return 0, invalid(text)
	case q.CmpInt64(Max/1000) > 0:
		return Max, nil
	}
	return q.MilliValue(), nil
}

func invalid(text string) error {
	return fmt.Errorf("must be a quantity such as 500m, 2 or 512Mi (was %q)", model.Clip(text))
}
