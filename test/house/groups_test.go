package house

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// groups are the folders of internal/control, from the lowest layer to the highest.
var groups = []string{"base", "tenant", "infra", "cluster", "files"}

// rooms decides which package may import which, so it must agree with the folders.
func TestRoomsFollowTheGroups(t *testing.T) {
	highest := 0
	for _, room := range slices.Concat(rooms...) {
		name, inControl := strings.CutPrefix(room, control+"/")
		if !inControl || name == "controltest" || name == "simnode" {
			continue
		}
		switch layer := slices.Index(groups, path.Dir(name)); {
		case layer < 0:
			t.Errorf("got the package %s, want it in one of the groups %v", room, groups)
		case layer < highest:
			t.Errorf("got %s after the group %s in rooms, want it before", room, groups[highest])
		default:
			highest = layer
		}
	}
}
