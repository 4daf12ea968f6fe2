package autoscale

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// resources are amounts by name, in thousandths of a CPU, a byte or a piece.
type resources map[string]int64

const (
	unit = 1000
	// maxAmount is more than any node has, and keeps sums from overflowing.
	maxAmount = 1 << 60
)

var suffixes = map[string]float64{
	"n": 1e-9, "u": 1e-6, "m": 1e-3, "": 1, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18,
	"Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40, "Pi": 1 << 50, "Ei": 1 << 60,
}

// UnmarshalJSON reads the quantities of Kubernetes, such as "100m" and "2Gi".
func (r *resources) UnmarshalJSON(data []byte) error {
	var quantities map[string]string
	if err := json.Unmarshal(data, &quantities); err != nil {
		return err
	}
	*r = resources{}
	for name, q := range quantities {
		number := strings.TrimRight(q, "numkKMGTPEi")
		factor, known := suffixes[q[len(number):]]
		n, err := strconv.ParseFloat(number, 64)
		if err != nil || !known || n < 0 || math.IsNaN(n) {
			return fmt.Errorf("%s must be a quantity (was %q)", model.Clip(name), model.Clip(q))
		}
		(*r)[name] = int64(min(math.Round(n*factor*unit), maxAmount))
	}
	return nil
}

func (r resources) add(o resources) {
	for name, n := range o {
		r[name] = min(r[name]+n, maxAmount)
	}
}

// raise makes each amount at least as large as in o.
func (r resources) raise(o resources) {
	for name, n := range o {
		r[name] = max(r[name], n)
	}
}

// requested returns how much of a resource the pods request together.
func requested(pods []*pod, resource string) (sum int64) {
	for _, p := range pods {
		sum = min(sum+p.requests[resource], maxAmount)
	}
	return sum
}
