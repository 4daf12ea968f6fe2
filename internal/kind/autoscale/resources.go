package autoscale

import (
	"encoding/json"
	"fmt"

	"github.com/pleiad/pleiad/internal/kind/quantity"
	"github.com/pleiad/pleiad/internal/model"
)

// resources are amounts by name, in thousandths of a CPU, a byte or a piece.
type resources map[string]int64

const unit = 1000

// UnmarshalJSON reads the quantities of Kubernetes, such as "100m" and "2Gi".
func (r *resources) UnmarshalJSON(data []byte) error {
	var quantities map[string]string
	if err := json.Unmarshal(data, &quantities); err != nil {
		return err
	}
	*r = resources{}
	for name, text := range quantities {
		amount, err := quantity.Milli(text)
		if err != nil {
			return fmt.Errorf("%s %w", model.Clip(name), err)
		}
		(*r)[name] = amount
	}
	return nil
}

func (r resources) add(o resources) {
	for name, n := range o {
		r[name] = min(r[name]+n, quantity.Max)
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
		sum = min(sum+p.requests[resource], quantity.Max)
	}
	return sum
}
