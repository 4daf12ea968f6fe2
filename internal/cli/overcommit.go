package cli

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/model"
)

const overcommitFlag = "cpu-overcommit"

// addOvercommitFlag adds the flag for the CPU overcommitment. unset says what 0 means.
func addOvercommitFlag(f *pflag.FlagSet, factor *float64, unset string) {
	f.Float64Var(factor, overcommitFlag, 0,
		fmt.Sprintf("`NUMBER` of virtual CPUs for each real one, 1 to %d; 0 for %s", model.MaxCPUOvercommit, unset))
}

// overcommitText describes the CPU overcommitment that applies. inherited says where it comes from
// if the object has no setting of its own.
func overcommitText(own, effective float64, inherited string) string {
	switch {
	case effective == 0: // servers of earlier releases do not say
		return ""
	case own == 0:
		return fmt.Sprintf("%g (%s)", effective, inherited)
	}
	return fmt.Sprintf("%g", effective)
}
