package kubernetes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// keyCommand executes one of these commands:
//
//	keys NAME:GENERATION:STAGE...   a task brings the keys to these stages
//	keys-reached                    the task ends
//	cancel-rotation                 the task is canceled
//	rotation                        prints what it waits for
//	lend TOKEN                      the cluster gets the key for Secrets of a backup
//	secrets PART                    prints the names of the secrets that contain this
func (w *world) keyCommand(name string, args []string) ([]string, error) {
	c := w.View.Cluster
	switch name {
	case "keys":
		for _, arg := range args {
			parts := strings.Split(arg, ":")
			generation, _ := strconv.Atoi(parts[1])
			c.Keys = c.Keys.With(model.KeyState{Name: parts[0], Generation: generation, Stage: model.KeyStage(parts[2])})
		}
		c.Rotation = &model.RunningRotation{TaskID: "rotation"}
	case "keys-reached":
		for _, key := range c.Keys {
			key.Reached = true
			c.Keys = c.Keys.With(key)
		}
		c.Rotation = nil
	case "cancel-rotation":
		c.Rotation = nil
	case "rotation":
		return []string{cmp.Or(w.Decide().Rotation.WaitsFor, "nothing")}, nil
	case "lend":
		maps.Copy(w.View.Secrets, w.View.Keyring().Lacking(map[string]kind.Secret{secretEncryption: {Token: args[0]}}))
	case "secrets":
		isOther := func(name string) bool { return !strings.Contains(name, args[0]) }
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(w.View.Secrets)), isOther)
		return []string{fmt.Sprint(names)}, nil
	}
	return nil, nil
}
