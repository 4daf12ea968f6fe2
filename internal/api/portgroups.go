package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

var portGroups = &noun[model.PortGroup]{
	description: description{tag: "port groups", kind: "portgroup", path: "/v1/portgroups", notFound: model.CodePortGroupNotFound},
	source:      func(from objects) Source[model.PortGroup] { return hostNetworks{hosts.source(from)} },
	head:        func(v *model.PortGroup) head { return headOf(&v.Meta) },
	filters: map[string]func(*model.PortGroup) []string{
		"name":     value(func(v *model.PortGroup) string { return v.Name }),
		"usageTag": func(v *model.PortGroup) []string { return v.UsageTags },
	},
	complete: func(v *model.PortGroup) { orEmpty(&v.UsageTags) },
}

func portGroupRoutes(s *server) {
	list(s, portGroups.op("listPortGroups", "GET /v1/portgroups", "List the networks of all hosts"), portGroups, "name", "usageTag")
	get(s, portGroups.op("getPortGroup", "GET /v1/portgroups/{id}", "Show a network of the hosts"), portGroups)
}

// hostNetworks presents the networks of all hosts as Photon's port groups. Networks with
// the same name are one port group.
type hostNetworks struct{ hosts Source[model.Host] }

func (n hostNetworks) all(ctx context.Context) ([]*model.PortGroup, error) {
	byName := map[string]*model.PortGroup{}
	for q := (Query{Limit: scanSize}); ; {
		hosts, err := n.hosts.List(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, h := range hosts {
			for _, name := range h.Facts.Networks {
				group := byName[name]
				if group == nil {
					group = &model.PortGroup{Meta: model.Meta{ID: name, Name: name}}
					byName[name] = group
				}
				for _, tag := range h.UsageTags {
					if !slices.Contains(group.UsageTags, tag) {
						group.UsageTags = append(group.UsageTags, tag)
					}
				}
			}
		}
		if len(hosts) < q.Limit {
			break
		}
		q.After = hosts[len(hosts)-1].ID
	}
	var all []*model.PortGroup
	for _, group := range byName {
		all = append(all, group)
	}
	slices.SortFunc(all, func(a, b *model.PortGroup) int { return cmp.Compare(a.ID, b.ID) })
	return all, nil
}

func (n hostNetworks) Get(ctx context.Context, id string) (*model.PortGroup, error) {
	all, err := n.all(ctx)
	if err != nil {
		return nil, err
	}
	for _, group := range all {
		if group.ID == id {
			return group, nil
		}
	}
	return nil, ErrNotFound
}

func (n hostNetworks) List(ctx context.Context, q Query) ([]*model.PortGroup, error) {
	all, err := n.all(ctx)
	if err != nil {
		return nil, err
	}
	first := slices.IndexFunc(all, func(g *model.PortGroup) bool { return g.ID > q.After })
	if first < 0 {
		return nil, nil
	}
	return all[first:min(len(all), first+q.Limit)], nil
}

func (n hostNetworks) Count(ctx context.Context) (int, error) {
	all, err := n.all(ctx)
	return len(all), err
}

func (n hostNetworks) Indexed(string) bool { return false }
