package kindcmd

import (
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/nodeimage"
)

func checkRecipe(dir string) (simulation.Stage, error) {
	return simulation.Stage{Name: "recipe", Result: "its keys and the checksums of its files are valid"}, nodeimage.CheckFolder(dir)
}
