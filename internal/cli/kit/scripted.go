package kit

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client/types"
)

// This file has the forms of "pleiad -n" that scripts for Photon's CLI parse.

// fields joins values with tabs.
func fields(values ...any) string {
	return Joined(values, "\t", func(v any) string { return OneLine(fmt.Sprint(v)) })
}

func ScriptedQuota(lines []types.QuotaLineItem) string {
	return Joined(lines, ",", func(l types.QuotaLineItem) string { return fmt.Sprintf("%s:%g:%s", l.Key, l.Value, l.Unit) })
}

// PrintScriptedVM prints one line each for the VM, its disks and its discs.
func PrintScriptedVM(w io.Writer, v *types.VM) error {
	metadata := Joined(slices.Sorted(maps.Keys(v.Metadata)), ",", func(key string) string { return key + ":" + v.Metadata[key] })
	_, err := fmt.Fprintf(w, "%s\n%s\n%s\n",
		fields(v.ID, v.Name, v.State, v.Flavor, v.SourceImageID, v.Host, v.Datastore, metadata, strings.Join(v.Tags, ",")),
		Joined(v.AttachedDisks, ",", func(d types.AttachedDisk) string {
			return fields(d.ID, d.Name, d.Kind, d.Flavor, d.CapacityGB, d.BootDisk)
		}),
		Joined(v.AttachedISOs, ",", func(i types.ISO) string { return fields(i.ID, i.Name, i.Kind, i.Size) }))
	return err
}

// PrintScriptedTask prints one line for the task and one for each step.
func PrintScriptedTask(w io.Writer, t *types.Task) (err error) {
	var result []byte
	if t.ResourceProperties != nil {
		if result, err = json.Marshal(t.ResourceProperties); err != nil {
			return err
		}
	}
	code := func(e types.Error) string { return string(e.Code) }
	lines := []string{fields(t.ID, t.State, t.Entity.ID, t.Entity.Kind, t.Operation, t.StartedTime, t.EndTime, string(result))}
	for _, s := range t.Steps {
		lines = append(
			lines, fields(s.Sequence, s.Operation, s.State, s.StartedTime, s.EndTime, Joined(s.Errors, ",", code), Joined(s.Warnings, ",", code)),
		)
	}
	_, err = fmt.Fprintln(w, strings.Join(lines, "\n"))
	return err
}
