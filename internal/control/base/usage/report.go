package usage

import (
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Series returns the last hour of a host, a VM or a cluster, or the last day if span is longer.
func (m *Meter) Series(id string, span time.Duration) (out model.UsageSeries, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.series[id]
	if s == nil {
		s = newSeries()
	}
	r := &s.Hour
	if span > time.Hour {
		r = &s.Day
	}
	out = r.read(m.Clock())
	out.Capacity, err = m.capacity(id)
	return out, err
}

func (m *Meter) capacity(id string) (c model.Capacity, _ error) {
	if h, err := store.Hosts.Get(m.Store, id); err == nil {
		return h.Facts.Capacity, nil
	}
	if v, err := store.VMs.Get(m.Store, id); err == nil {
		return v.Reserved, nil
	}
	nodes, _, err := store.VMs.List(m.Store, store.Query{Index: "clusterId", Value: id})
	for _, v := range nodes {
		c = c.Add(v.Reserved)
	}
	return c, err
}

// Figures say how full an object is now.
type Figures struct {
	Quota     []model.QuotaUse    `json:"quota,omitempty" doc:"Of a project or a resource ticket."`
	Addresses *model.AddressCount `json:"addresses,omitempty" doc:"Of a subnet that has a range."`
	Reserved  *model.Capacity     `json:"reserved,omitempty" doc:"What the VMs and disks on a host have reserved."`
	Load      *model.Capacity     `json:"load,omitempty" doc:"What the VMs on a host used at the last measurement."`
}

// Figures returns the figures of a stored object. Most types of objects have none.
func (m *Meter) Figures(object any) (f Figures, err error) {
	switch o := object.(type) {
	case *model.Project:
		f.Quota, err = ledger.ProjectQuota(m.Store, o, nil)
	case *model.ResourceTicket:
		f.Quota, err = ledger.TicketQuota(m.Store, o)
	case *model.Subnet:
		if o.CIDR != "" {
			f.Addresses = new(model.AddressCount)
			*f.Addresses, err = ledger.CountAddresses(m.Store, o)
		}
	case *model.Host:
		f.Reserved, f.Load = new(model.Capacity), m.Latest(o.ID)
		if u, err := ledger.HostUsages.Get(m.Store, o.ID); err == nil {
			*f.Reserved = u.Used
		}
	}
	return f, err
}

// Latest returns what an object used at the last measurement, or nil if it was not measured.
func (m *Meter) Latest(id string) *model.Capacity {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.series[id]
	if s == nil || s.latest == nil || *s.latest == gap {
		return nil
	}
	known := sample{}.plus(*s.latest)
	return &model.Capacity{MilliCPU: known[0], Memory: known[1], Disk: known[2]}
}
