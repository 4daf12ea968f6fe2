package hostcmd

import (
	"maps"
	"strings"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli/kit"
)

func addHostLabelFlag(f *pflag.FlagSet, labels *map[string]string) {
	f.StringToStringVar(labels, "label", nil, "label by which pools select the host, as `KEY=VALUE`; may be repeated")
}

// LabelFlags change the labels of a pool or a host.
type LabelFlags struct {
	set     map[string]string
	removed []string
}

func (l *LabelFlags) Add(f *pflag.FlagSet) {
	f.StringToStringVar(&l.set, "label", nil, "label to add or change as `KEY=VALUE`; may be repeated")
	f.StringSliceVar(&l.removed, "remove-label", nil, "`KEY` of a label to remove; may be repeated")
}

// Apply returns all labels after the change, or nil if no flag is about them. The command shownBy prints them.
func (l *LabelFlags) Apply(before map[string]string, owner, shownBy string) (map[string]string, error) {
	if len(l.set)+len(l.removed) == 0 {
		return nil, nil
	}
	labels := map[string]string{}
	maps.Copy(labels, before)
	for _, text := range l.removed {
		key, _, _ := strings.Cut(text, "=")
		if _, has := before[key]; !has {
			return nil, kit.Usagef("%s has no label %q; %q shows its labels", owner, key, shownBy)
		}
		delete(labels, key)
	}
	maps.Copy(labels, l.set)
	return labels, nil
}
