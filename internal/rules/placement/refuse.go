package placement

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

// tally counts why hosts cannot take a node.
type tally struct {
	count  [reasons]int
	states map[string]int
	limits []string // without duplicates
	// The largest free amounts among the hosts that do not have enough.
	memory, milliCPU, disk int64
	// overbooked is set if a higher CPU overcommitment would help.
	overbooked bool
	// capabilities are the missing ones, and quotas what is exhausted, both without duplicates.
	capabilities []model.Capability
	quotas       []string
	// largest is the largest machine among the hosts that have none that is large enough.
	largest model.Capacity
}

// quotaNames names what is exhausted on a host with a quota.
var quotaNames = map[reason]string{lackMemory: "memory", lackCPU: "CPUs", lackStorage: "storage", lackLimit: "VMs"}

func appendNew[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// refuse explains why no host can take the node. It uses the filter that made the decision,
// so that message and decision agree.
func (at *attempt) refuse(n *Node, hosts []*entry) *model.Error {
	t := tally{states: map[string]int{}}
	for _, e := range hosts {
		why, _ := at.fits(n, e, at.groups[n.SpreadBy])
		if name := quotaNames[why]; name != "" && e.Quota {
			why, t.quotas = lackQuota, appendNew(t.quotas, name)
		}
		t.count[why]++
		switch why {
		case unsupported:
			t.capabilities = appendNew(t.capabilities, e.missingCapability(n))
		case noSize:
			t.largest = slices.MaxFunc([]model.Capacity{t.largest, e.Sizes[len(e.Sizes)-1].Resources}, model.Capacity.Compare)
		case notReady:
			t.states[string(e.State)]++
		case lackMemory:
			t.memory = max(t.memory, e.Cap(at.free(e)).Memory)
		case lackCPU:
			t.milliCPU = max(t.milliCPU, e.Cap(at.free(e)).MilliCPU)
			t.overbooked = t.overbooked || len(e.Sizes) == 0 && e.Cap(n.Resources).MilliCPU == n.Resources.MilliCPU
		case lackStorage:
			for i := range e.Datastores {
				if n.allows(e.Datastores[i]) {
					t.disk = max(t.disk, at.storeFree(e, i))
				}
			}
		case lackLimit:
			t.limits = appendNew(t.limits, e.Limit)
		}
	}
	return at.errorOf(n, &t, len(hosts))
}

// verb is a verb in singular and plural.
type verb struct{ one, many string }

var (
	is    = verb{"is", "are"}
	has   = verb{"has", "have"}
	does  = verb{"does", "do"}
	takes = verb{"already runs", "already run"}
)

// phrase is the text of a reason. In a message, it follows the number of hosts.
type phrase struct {
	verb verb
	rest string
}

func phrases(n *Node, t *tally) [reasons]phrase {
	return [reasons]phrase{
		unavailable: {is, "not available to this tenant"},
		notReady:    {is, "not READY (" + listed(t.states) + ")"},
		silent:      {does, "not answer"},
		notAsked:    {is, "not among the requested hosts"},
		otherZone:   {is, "not in an allowed zone"},
		noTag:       {does, "not have the tag " + strings.Join(n.Tags, " and ")},
		noDatastore: {has, "no datastore " + n.Datastore},
		noNetwork:   {has, "no network " + networkText(n.Networks)},
		otherImage:  {does, "not support the image (" + n.Image.String() + ")"},
		unsupported: {does, "not support " + capabilityText(t.capabilities)},
		noDevice:    {does, "not offer the PCI devices"},
		lackDevice:  {has, "too few free PCI devices"},
		noSize:      {has, "no size that is large enough (the largest has " + size(t.largest) + ")"},
		lackMachine: {has, "no free machine that is large enough"},
		lackQuota:   {has, "exhausted the provider's quota of " + strings.Join(t.quotas, " or ")},
		lackMemory:  {does, "not have enough memory (at most " + down(t.memory) + " free)"},
		lackCPU:     {does, "not have enough CPU (at most " + cpus(t.milliCPU) + " free for one VM)"},
		lackStorage: {does, "not have enough storage (at most " + down(t.disk) + " free in one datastore)"},
		lackLimit:   {has, "reached a kernel limit (" + strings.Join(t.limits, ", ") + ")"},
		notApart:    {takes, "a node of " + n.SpreadBy + ", which must not share a host"},
	}
}

// names are the keys of the reasons in an error's data.
var names = [reasons]string{
	notReady: "notReady", silent: "silent", notAsked: "notAsked", otherZone: "otherZone", noTag: "noTag", noDatastore: "noDatastore",
	noNetwork: "noNetwork", otherImage: "otherImage", lackMemory: "lackMemory", lackCPU: "lackCpu",
	lackStorage: "lackStorage", lackLimit: "lackLimit", notApart: "notApart", unavailable: "unavailable",
	unsupported: "unsupported", noSize: "noSize", lackMachine: "lackMachine", lackQuota: "lackQuota",
	noDevice: "noDevice", lackDevice: "lackDevice",
}

func (at *attempt) errorOf(n *Node, t *tally, hosts int) *model.Error {
	code, action := verdict(t)
	if t.overbooked {
		action += "; or raise the CPU overcommitment with 'pleiad deployment update --cpu-overcommit N', or with 'pleiad host update HOST' for one host"
	}
	err := model.Errorf(code, "there is no host for node %s (%s)", n.Name, n.summary()).WithAction("%s", action)
	err.With("node", n.Name).With("hosts", strconv.Itoa(hosts))
	if code == model.CodeUnsupported {
		err.With("capability", string(t.capabilities[0]))
	}
	if action == freeDevices || action == offerDevices {
		err.With("devices", n.Devices.String())
	}
	if hosts == 0 {
		return err
	}
	words := phrases(n, t)
	var parts []string
	for why := fits + 1; why < reasons; why++ {
		if k := t.count[why]; k > 0 {
			verb := words[why].verb.many
			if k == 1 {
				verb = words[why].verb.one
			}
			subject := strconv.Itoa(k)
			if hosts == 1 {
				subject = "it"
			}
			parts = append(parts, subject+" "+verb+" "+words[why].rest)
			err.With(names[why], strconv.Itoa(k))
		}
	}
	others := ""
	if at.placed > 0 {
		others = fmt.Sprintf(" after placing %s", model.Count(at.placed, "other node"))
	}
	who := "the only host cannot"
	if hosts > 1 {
		who = fmt.Sprintf("none of %d hosts can", hosts)
	}
	err.Message = fmt.Sprintf("%s take node %s (%s)%s: %s", who, n.Name, n.summary(), others, strings.Join(parts, ", "))
	return err
}

// The next actions if devices are the cause.
const (
	freeDevices  = "delete VMs or nodes that have such devices, even stopped ones, or add a host with them"
	offerDevices = "use another flavor, or ask an operator to offer the devices on a host; see /manual/hosts/devices on the server"
)

// verdict returns the code and the next action. They refer to the hosts that passed the
// most filters, because these are the closest to taking the node.
func verdict(t *tally) (model.Code, string) {
	shortages := []struct {
		why    reason
		code   model.Code
		action string
	}{
		{lackMemory, model.CodeNotEnoughMemory, "add hosts, free memory, or use a smaller flavor"},
		{lackCPU, model.CodeNotEnoughCPU, "add hosts, free CPUs, or use a smaller flavor"},
		{lackStorage, model.CodeNotEnoughDatastore, "add or free storage, or use a smaller disk"},
		{lackLimit, model.CodeHostLimits, "raise the kernel limit on the hosts, or add hosts"},
		{lackMachine, model.CodeInsufficientCapacity, "add machines, free some, or use a smaller flavor"},
		{lackQuota, model.CodeInsufficientCapacity, "raise the quota at the provider, delete unused VMs, or use a smaller flavor"},
	}
	var found []int
	for i, l := range shortages {
		if t.count[l.why] > 0 {
			found = append(found, i)
		}
	}
	switch {
	case t.count[notApart] > 0:
		return model.CodeUnfulfillableAffinities, "add hosts, or request fewer nodes that must not share a host"
	case len(found) == 1:
		return shortages[found[0]].code, shortages[found[0]].action
	case len(found) > 1:
		return model.CodeInsufficientCapacity, "add hosts, free capacity, or use a smaller flavor"
	case t.count[lackDevice] > 0:
		return model.CodeInsufficientCapacity, freeDevices
	case t.count[noSize] > 0:
		return model.CodeNoSuchResource, "use a smaller flavor, or a smaller root disk"
	case t.count[noDevice] > 0:
		return model.CodeNoSuchResource, offerDevices
	case t.count[unsupported] > 0:
		return model.CodeUnsupported, t.capabilities[0].Instead()
	case t.count[noNetwork] > 0:
		return model.CodeNoSuchResource, "choose a subnet whose port groups exist on the hosts"
	case t.count[otherImage] > 0:
		return model.CodeNoSuchResource, "choose an image that these hosts support"
	case t.count[notAsked]+t.count[otherZone]+t.count[noTag]+t.count[noDatastore] > 0:
		return model.CodeUnfulfillableAffinities, "request other hosts, zones, tags or datastores"
	case t.count[silent] > 0:
		return model.CodeInsufficientCapacity, "check the hosts that do not answer with 'host show', or add hosts"
	case t.count[notReady] > 0:
		return model.CodeInsufficientCapacity, "make hosts READY again, or add hosts"
	case t.count[unavailable] > 0:
		return model.CodeInsufficientCapacity, "ask an operator to add a host, or to run 'host check' on the existing ones"
	}
	return model.CodeNoSuchResource, "ask an operator to add a host with 'pleiad host create'"
}

func capabilityText(missing []model.Capability) string {
	titles := make([]string, len(missing))
	for i, c := range missing {
		titles[i] = c.Title()
	}
	return strings.Join(titles, " or ")
}

// summary describes what a node asks for.
func (n *Node) summary() string {
	if len(n.Devices) > 0 {
		return size(n.Resources) + ", " + n.Devices.String()
	}
	return size(n.Resources)
}

func size(c model.Capacity) string {
	parts := []string{cpus(c.MilliCPU), exact(c.Memory) + " memory"}
	if c.Disk > 0 {
		parts = append(parts, exact(c.Disk)+" disk")
	}
	return strings.Join(parts, ", ")
}

// String describes what the image needs, e.g. "for x86_64, as qcow2".
func (i Image) String() string {
	var parts []string
	if i.Architecture != "" {
		parts = append(parts, "for "+i.Architecture)
	}
	if len(i.Formats) > 0 {
		parts = append(parts, "as "+strings.Join(i.Formats, " or "))
	}
	return strings.Join(parts, ", ")
}

func networkText(networks [][]string) string {
	each := make([]string, len(networks))
	for i, one := range networks {
		each[i] = strings.Join(one, " or ")
	}
	return strings.Join(each, ", and ")
}

func cpus(milli int64) string {
	return strconv.FormatFloat(float64(max(milli, 0))/1000, 'f', -1, 64) + " vCPU"
}

func exact(bytes int64) string { return quota.Bytes(bytes, model.UnitGB).Text() }

// down rounds down to a tenth of a readable unit, so that the free amount never looks
// sufficient when it is not.
func down(bytes int64) string {
	bytes = max(bytes, 0)
	unit, size := model.UnitB, int64(1)
	for _, u := range []model.Unit{model.UnitKB, model.UnitMB, model.UnitGB} {
		if bytes < size<<10 {
			break
		}
		unit, size = u, size<<10
	}
	whole, tenth := bytes/size, bytes%size*10/size
	if tenth == 0 {
		return fmt.Sprintf("%d %s", whole, unit)
	}
	return fmt.Sprintf("%d.%d %s", whole, tenth, unit)
}

// listed formats counts, sorted by name, e.g. "2 ERROR, 1 SUSPENDED".
func listed(counts map[string]int) string {
	var parts []string
	for _, k := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[k], k))
	}
	return strings.Join(parts, ", ")
}
