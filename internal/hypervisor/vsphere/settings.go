package vsphere

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/pbm"
	pbmtypes "github.com/vmware/govmomi/pbm/types"
	"github.com/vmware/govmomi/view"
	"github.com/vmware/govmomi/vim25/mo"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

var (
	settingDatacenter       = model.HostSetting{Key: "datacenter", Identifies: true, Help: "Datacenter, if there are several"}
	settingCluster          = model.HostSetting{Key: "cluster", Identifies: true, Help: "Cluster or single ESXi machine, if there are several"}
	settingPool             = model.HostSetting{Key: "resource-pool", Identifies: true, Help: "Resource pool (default: the whole cluster)"}
	settingFolder           = model.HostSetting{Key: "folder", Help: "VM folder in which Pleiad creates its own (default: the datacenter)"}
	settingDatastore        = model.HostSetting{Key: "datastore", List: true, Help: "Datastores (default: all that the machines share)"}
	settingDatastoreCluster = model.HostSetting{Key: "datastore-cluster", Help: "Datastore cluster whose datastores Pleiad uses"}
	settingPolicy           = model.HostSetting{Key: "storage-policy", Help: "Storage policy for VMs and disks, which also selects the datastores"}
	settingNetworks         = model.HostSetting{Key: "networks", List: true, Help: "Port groups (default: all)"}
	settingClone            = model.HostSetting{Key: "clone", Help: "Type of clones: linked (default), full or instant"}
)

// entity is something that a setting can name.
type entity struct {
	ref reference
	// path is an inventory path, or just a name.
	path string
}

// isNamed reports whether name is the entity's path, the end of that path, or its ID.
func (e entity) isNamed(name string) bool {
	return strings.HasSuffix("/"+e.path, "/"+name) || name == unescape(e.path) || name == e.ref.Value
}

// unescape reverses the escaping of vSphere's names.
var unescape = strings.NewReplacer("%2f", "/", "%5c", `\`, "%25", "%").Replace

type entities []entity

func (all entities) where(keep func(entity) bool) entities {
	return slices.DeleteFunc(slices.Clone(all), func(e entity) bool { return !keep(e) })
}

func (all entities) named(name string) entities {
	return all.where(func(e entity) bool { return e.isNamed(name) })
}

// below returns the entities under a path whose type ends in typ.
func (all entities) below(dir, typ string) entities {
	return all.where(func(e entity) bool { return strings.HasPrefix(e.path, dir+"/") && strings.HasSuffix(e.ref.Type, typ) })
}

// nameOf returns the most readable name that identifies e.
func (all entities) nameOf(e entity) string {
	for _, name := range []string{unescape(path.Base(e.path)), e.path} {
		if len(all.named(name)) == 1 {
			return name
		}
	}
	return e.ref.Value
}

func (all entities) names() []string {
	var names []string
	for _, e := range all {
		names = append(names, all.nameOf(e))
	}
	slices.Sort(names)
	return names
}

// one returns the only entity with a name, or an error that lists the candidates.
func (all entities) one(noun, name string) (entity, *model.Error) {
	switch matches := all.named(name); len(matches) {
	case 1:
		return matches[0], nil
	case 0:
		return entity{}, candidatesError(fmt.Sprintf("%s %q does not exist", noun, name), all)
	default:
		return entity{}, candidatesError(fmt.Sprintf("%s %q is ambiguous", noun, name), matches)
	}
}

func candidatesError(problem string, candidates entities) *model.Error {
	if len(candidates) == 0 {
		return model.Errorf(model.CodeHypervisorError, "%s, and the account sees none", problem).
			WithAction("create one in vSphere, or give the account access to it")
	}
	return model.Errorf(model.CodeHypervisorError, "%s; the candidates are: %s", problem, strings.Join(candidates.names(), ", ")).
		WithAction("use one of the candidates")
}

// selection applies settings. It collects their problems, and the choices for those not set.
type selection struct {
	values   map[string]string
	choices  []model.HostChoice
	problems []*model.Error
}

// pick returns the candidates that a setting names.
func (s *selection) pick(setting model.HostSetting, candidates entities) (picked entities) {
	names := []string{s.values[setting.Key]}
	if names[0] == "" {
		s.offer(setting, candidates, false)
		return nil
	}
	if setting.List {
		names = driverkit.List(names[0])
	}
	for _, name := range names {
		if e, problem := candidates.one(strings.TrimSuffix(setting.Key, "s"), name); problem != nil {
			s.problems = append(s.problems, problem.With("setting", setting.Key))
		} else {
			picked = append(picked, e)
		}
	}
	return picked
}

// optional returns the candidate that a setting names, or the zero entity.
func (s *selection) optional(setting model.HostSetting, candidates entities) entity {
	return cmp.Or(s.pick(setting, candidates)...)
}

// required is like optional, but the setting may be missing only if there is one candidate.
func (s *selection) required(setting model.HostSetting, candidates entities) entity {
	switch {
	case s.values[setting.Key] != "":
		return s.optional(setting, candidates)
	case len(candidates) == 1:
		return candidates[0]
	}
	s.offer(setting, candidates, true)
	s.problems = append(s.problems, candidatesError(setting.Key+" is not set in the host's metadata", candidates).With("setting", setting.Key))
	return entity{}
}

func (s *selection) offer(setting model.HostSetting, candidates entities, required bool) {
	if len(candidates) > 0 {
		s.choices = append(s.choices, model.HostChoice{HostSetting: setting, Values: candidates.names(), Required: required})
	}
}

func (s *selection) err() error {
	if len(s.problems) > 0 {
		return s.problems[0]
	}
	return nil
}

// resolve finds the objects that the settings name. Datastores and networks are resolved
// with the resources instead, so that a host stays usable if one of them disappears.
func (h *host) resolve(ctx context.Context, s *selection) error {
	all, err := h.inventory(ctx, "Datacenter", "ComputeResource", "ResourcePool")
	if err != nil {
		return err
	}
	dc := s.required(settingDatacenter, all.below("", "Datacenter"))
	if s.err() != nil {
		return s.err()
	}
	h.datacenter = object.NewDatacenter(h.vim, dc.ref)
	h.datacenter.InventoryPath = dc.path
	computes := all.below(dc.path, "ComputeResource")
	if s.values[settingCluster.Key] == "" && s.values[settingPool.Key] != "" {
		pool := s.optional(settingPool, all.below(dc.path, "ResourcePool"))
		if s.err() != nil {
			return s.err()
		}
		computes = computes.where(func(e entity) bool { return strings.HasPrefix(pool.path, e.path+"/") })
	}
	if h.compute = s.required(settingCluster, computes); s.err() != nil {
		return s.err()
	}
	pools, vmFolder := all.below(h.compute.path, "ResourcePool"), all.named(dc.path+"/vm")
	if len(pools) == 0 || len(vmFolder) == 0 {
		return h.Errorf(model.CodeHostUnauthorized, "shows no resource pool or no VM folder in %s", dc.path).
			WithAction("give the account a role on the datacenter, and propagate it to the children")
	}
	h.rootPool = pools[0]
	if s.values[settingPool.Key] == "" {
		pools = pools[1:] // the default is not worth a question
	}
	h.pool = cmp.Or(s.optional(settingPool, pools), h.rootPool)
	vmFolders := append(vmFolder, all.below(vmFolder[0].path, "Folder")...)
	if s.values[settingFolder.Key] == "" {
		vmFolders = vmFolders[1:].where(func(e entity) bool { return !strings.Contains(e.path+"/", "/"+topFolder+"/") })
	}
	h.folder = cmp.Or(s.optional(settingFolder, vmFolders), vmFolder[0])
	h.pod = s.optional(settingDatastoreCluster, all.below(dc.path, "StoragePod"))
	if s.values[settingClone.Key] != "" {
		s.optional(settingClone, entities{{path: "full"}, {path: "instant"}, {path: "linked"}})
	}
	if s.values[settingPolicy.Key] != "" {
		policies, err := h.policies(ctx)
		if err != nil {
			return err
		}
		h.policy = s.optional(settingPolicy, policies).ref.Value
	}
	return cmp.Or(s.err(), h.identify(ctx))
}

func (h *host) identify(ctx context.Context) error {
	server := h.vim.ServiceContent.About.InstanceUuid
	if !h.vim.IsVC() {
		var m mo.HostSystem
		if err := h.collect(ctx, []reference{h.compute.ref}, follow("ComputeResource.host"), "HostSystem", &m, "summary.hardware"); err != nil {
			return err
		}
		if m.Summary.Hardware == nil {
			return errors.New("it does not report its hardware")
		}
		server = m.Summary.Hardware.Uuid
	}
	h.identity = "vsphere:" + server + "/" + h.pool.ref.Value
	h.firstIdentity = cmp.Or(h.firstIdentity, h.identity)
	return nil
}

// inventory returns the folders and the entities of other types, sorted by their path.
func (s *session) inventory(ctx context.Context, typeNames ...string) (entities, error) {
	container, err := view.NewManager(s.vim).CreateContainerView(ctx, s.vim.ServiceContent.RootFolder, append(typeNames, "Folder"), true)
	if err != nil {
		return nil, err
	}
	defer cleanUp(ctx, container.Destroy)
	var found []mo.ManagedEntity
	if err := s.collect(ctx, []reference{container.Reference()}, follow("ContainerView.view"), "ManagedEntity", &found, "name", "parent"); err != nil {
		return nil, err
	}
	byRef := map[reference]*mo.ManagedEntity{}
	for i, e := range found {
		byRef[e.Self] = &found[i]
	}
	var all entities
	for ref, e := range byRef {
		full := ""
		for ; e != nil && e.Parent != nil; e = byRef[*e.Parent] {
			full = "/" + e.Name + full
		}
		all = append(all, entity{ref, full})
	}
	slices.SortFunc(all, func(a, b entity) int { return cmp.Compare(a.path, b.path) })
	return all, nil
}

// policies returns the storage policies. ESXi has none.
func (s *session) policies(ctx context.Context) (entities, error) {
	if !s.vim.IsVC() {
		return nil, nil
	}
	client, err := pbm.NewClient(ctx, s.vim)
	if err != nil {
		return nil, err
	}
	storage := pbmtypes.PbmProfileResourceType{ResourceType: string(pbmtypes.PbmProfileResourceTypeEnumSTORAGE)}
	ids, err := client.QueryProfile(ctx, storage, string(pbmtypes.PbmProfileCategoryEnumREQUIREMENT))
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	profiles, err := client.RetrieveContent(ctx, ids)
	var all entities
	for _, p := range profiles {
		all = append(all, entity{reference{Value: p.GetPbmProfile().ProfileId.UniqueId}, p.GetPbmProfile().Name})
	}
	return all, err
}
