package updates

import (
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/model"
)

func (c *change) setPools(specs map[string]model.PoolUpdateSpec) error {
	specs, err := model.Respell("pools", specs, c.before.Pools, func(p model.Pool) string { return p.Name })
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(specs)) {
		p := c.after.Pool(name)
		if p == nil {
			return model.Errorf(model.CodePoolNotFound, "cluster %s has no pool %q", c.before.Name, model.Clip(name)).
				WithAction("see 'pleiad cluster pool list %s'", c.before.Name)
		}
		if err := c.setPool(p, specs[name]); err != nil {
			return err
		}
	}
	return nil
}

func (c *change) setPool(p *model.Pool, spec model.PoolUpdateSpec) (err error) {
	was, noted := *p, len(c.rolling)
	if spec.Labels != nil {
		p.Labels = spec.Labels
	}
	if spec.Taints != nil {
		p.Taints = spec.Taints
	}
	if p.Settings, err = admission.PoolSettings(c.kind, p.Settings, spec.Settings); err != nil {
		return err
	}
	c.note("labels of "+p.Name, labelsText(was.Labels), labelsText(p.Labels))
	c.note("taints of "+p.Name, taintsText(was.Taints), taintsText(p.Taints))
	for _, name := range c.kind.PoolSettings {
		c.note(name+" of "+p.Name, was.Settings[name], p.Settings[name])
	}
	if len(c.rolling) == noted {
		*p = was
	} else {
		c.previousPools = append(c.previousPools, was)
	}
	return nil
}

func labelsText(labels map[string]string) string {
	var texts []string
	for key, value := range labels {
		texts = append(texts, key+"="+value)
	}
	slices.Sort(texts)
	return strings.Join(texts, ",")
}

func taintsText(taints []model.Taint) string {
	var texts []string
	for _, t := range taints {
		texts = append(texts, t.String())
	}
	slices.Sort(texts)
	return strings.Join(texts, ",")
}

// restorePools gives the pools of a cluster the labels, taints and settings that they had before its update.
func restorePools(cl *model.Cluster) {
	for _, was := range cl.Update.Pools {
		if p := cl.Pool(was.Name); p != nil {
			p.Labels, p.Taints, p.Settings = was.Labels, was.Taints, was.Settings
		}
	}
}
