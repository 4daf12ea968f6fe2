package health

import "github.com/pleiad/pleiad/internal/model"

// keys reminds the owner of the rotations that wait for them, because an old key is as good as the new one until then.
func (f Facts) keys() (all []Finding) {
	cl := f.Cluster
	if cl.Rotation != nil {
		return []Finding{note("task", model.OpRotateKeys, "in progress: "+cl.Rotation.Progress.WaitsFor,
			"follow it with 'pleiad task monitor "+cl.Rotation.TaskID+"'")}
	}

	for _, k := range cl.Keys {
		if k.Open() {
			all = append(all, note("key", k.Name, "the old key is still valid, "+spanText(f.since(k.StartedTime))+" after its rotation began",
				named(cl, "once no client needs it, run 'pleiad cluster key drop CLUSTER "+k.Name+"'")))
		}
	}
	return all
}
