package hostcmd

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/model"
)

const OvercommitFlag = "cpu-overcommit"

// AddOvercommitFlag adds the flag for the CPU overcommitment. unset says what 0 means.
func AddOvercommitFlag(f *pflag.FlagSet, factor *float64, unset string) {
	f.Float64Var(factor, OvercommitFlag, 0,
		fmt.Sprintf("`NUMBER` of virtual CPUs for each real one, 1 to %d; 0 for %s", model.MaxCPUOvercommit, unset))
}
