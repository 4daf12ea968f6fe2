//go:build !linux

package kindcmd

import "github.com/pleiad/pleiad/internal/kind/simulation"

func checkRecipe(string) (simulation.Stage, error) {
	return simulation.Stage{Name: "recipe", Skipped: true, Result: "only the command line for Linux has the builder"}, nil
}
