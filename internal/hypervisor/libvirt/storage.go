package libvirt

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	rpc "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/model"
)

// poolTypes are the types of pools that hold files, which linked clones need.
var poolTypes = []string{"dir", "fs", "netfs"}

// pool is an active storage pool.
type pool struct {
	rpc.StoragePool
	poolType, sharedID string
}

// pool returns one of the pools that Pleiad may use, by default the first.
func (r *request) pool(name string) (pool, error) {
	s := r.driver.settings
	name = cmp.Or(name, s.pools[0])
	ref, err := r.StoragePoolLookupByName(name)
	if hasCode(err, rpc.ErrNoStoragePool) || !slices.Contains(s.pools, name) {
		return pool{}, r.errorf("has no storage pool %s", name).
			WithAction("create it with 'virsh pool-define-as', or name other pools in the host's setting pools")
	}
	if err != nil {
		return pool{}, err
	}
	doc, err := parse[libvirtxml.StoragePool](r.StoragePoolGetXMLDesc(ref, 0))
	if err != nil {
		return pool{}, err
	}
	if !slices.Contains(poolTypes, doc.Type) {
		return pool{}, r.errorf("cannot keep qcow2 files in storage pool %s of type %s", name, doc.Type).
			WithAction("use a pool of one of these types: %s", strings.Join(poolTypes, ", "))
	}
	active, err := r.StoragePoolIsActive(ref)
	if err == nil && active == 0 {
		err = r.errorf("has not started storage pool %s", name).With(stoppedPool, name).
			WithAction("run 'virsh pool-start %s' on the host", name)
	}
	return pool{StoragePool: ref, poolType: doc.Type, sharedID: sharedID(doc, s.shared)}, err
}

// stoppedPool is the key in an error's data that names a pool that is not active.
const stoppedPool = "stoppedPool"

func isStoppedPool(err error) bool { return err != nil && model.AsError(err).Data[stoppedPool] != "" }

func ignoreStoppedPool(err error) error {
	if isStoppedPool(err) {
		return nil
	}
	return err
}

// sharedID identifies storage that several hosts have. The UUID of a pool cannot, because each
// host defines the pool for itself.
func sharedID(p libvirtxml.StoragePool, declared []string) string {
	if slices.Contains(declared, p.Name) {
		return "libvirt:" + p.Name
	}
	if s := p.Source; p.Type == "netfs" && s != nil && len(s.Host) > 0 && s.Dir != nil {
		return "netfs://" + strings.ToLower(s.Host[0].Name) + path.Join("/", s.Dir.Path)
	}
	return ""
}

// freshness says what to do if libvirt refuses to rescan a pool, as it does while it creates a
// volume there. That can take minutes.
type freshness bool

const (
	awaitFresh  freshness = true
	acceptStale freshness = false
)

// refresh makes libvirt notice changes that it did not make itself.
func (r *request) refresh(p rpc.StoragePool, f freshness) error {
	return r.poll(func() (bool, error) {
		err := r.StoragePoolRefresh(p, 0)
		if hasCode(err, rpc.ErrInternalError) { // the message depends on the host's language
			return f == acceptStale, nil
		}
		return true, err
	})
}

func (r *request) datastore(p pool) (model.HostDatastore, error) {
	if err := r.refresh(p.StoragePool, acceptStale); err != nil {
		return model.HostDatastore{}, err
	}
	_, capacity, _, free, err := r.StoragePoolGetInfo(p.StoragePool)
	return model.HostDatastore{
		Name: p.Name, Type: p.poolType, SharedID: p.sharedID, Capacity: int64(capacity), Free: int64(min(free, capacity)),
	}, err
}

// Nouns that volumes belong to.
const (
	ofImage = "image"
	ofVM    = "vm"
	ofDisk  = "disk"
	ofProbe = "probe"
)

// volumeName is the name of one of our volumes: pleiad-NOUN-ID.OWNER.PART. The owner of a
// persistent disk is an installation. That of any other volume is a host, so that hosts that
// share a pool leave each other's files alone.
type volumeName struct{ noun, id, owner, part string }

var volumePattern = regexp.MustCompile(`^pleiad-([a-z]+)-([0-9a-f-]{36})\.([\w-]+)\.([\w.-]+)$`)

func (n volumeName) String() string {
	return fmt.Sprintf("pleiad-%s-%s.%s.%s", n.noun, n.id, n.owner, n.part)
}

func parseVolumeName(text string) (volumeName, bool) {
	m := volumePattern.FindStringSubmatch(text)
	if m == nil {
		return volumeName{}, false
	}
	return volumeName{noun: m[1], id: m[2], owner: m[3], part: m[4]}, true
}

// nameFor returns the name of a volume that belongs to this host.
func (r *request) nameFor(noun, id, part string) volumeName {
	return volumeName{noun: noun, id: id, owner: r.driver.hostUUID, part: part}
}

// volume is one of our volumes. Its Key is its path.
type volume struct {
	rpc.StorageVol
	volumeName
}

// volumes lists the volumes of a noun in all pools. If a pool is stopped, it returns that error
// together with the volumes of the others.
func (r *request) volumes(noun string, f freshness) ([]volume, error) {
	var found []volume
	var stopped error
	for _, name := range r.driver.settings.pools {
		p, err := r.pool(name)
		if isStoppedPool(err) {
			stopped = err
			continue
		}
		shared := p.sharedID != ""
		if err == nil && shared && noun == ofDisk { // other hosts create and delete disks, too
			err = r.refresh(p.StoragePool, f)
		}
		if err != nil {
			return nil, err
		}
		refs, _, err := r.StoragePoolListAllVolumes(p.StoragePool, 1, 0)
		if err != nil {
			return nil, err
		}
		for _, ref := range refs {
			// A local volume stays ours if the host's UUID changes, as with a new mainboard.
			n, ok := parseVolumeName(ref.Name)
			if ok && n.noun == noun && (noun == ofDisk || !shared || n.owner == r.driver.hostUUID) {
				found = append(found, volume{ref, n})
			}
		}
	}
	return found, stopped
}

// volumesOf lists the volumes of one image, VM or disk, which are all in one pool. It fails if
// that may be a stopped one.
func (r *request) volumesOf(noun, id string) ([]volume, error) {
	all, err := r.volumes(noun, awaitFresh)
	if all = slices.DeleteFunc(all, func(v volume) bool { return v.id != id }); len(all) > 0 {
		return all, nil
	}
	return nil, err
}

// volumeXML describes a sparse volume. If backing is set, the volume is an overlay of that file.
func volumeXML(name volumeName, format string, size int64, backing string) string {
	v := libvirtxml.StorageVolume{
		Name:       name.String(),
		Capacity:   &libvirtxml.StorageVolumeSize{Value: uint64(size)},
		Allocation: &libvirtxml.StorageVolumeSize{},
		Target: &libvirtxml.StorageVolumeTarget{
			Format:      &libvirtxml.StorageVolumeTargetFormat{Type: format},
			Permissions: &libvirtxml.StorageVolumeTargetPermissions{Mode: "0600"},
		},
	}
	if format == formatQCOW2 {
		v.Target.Compat = "1.1"
	}
	if backing != "" {
		v.BackingStore = &libvirtxml.StorageVolumeBackingStore{Path: backing, Format: v.Target.Format}
	}
	return toXML(&v)
}

// createVolume creates a volume. It replaces one that an interrupted request has left behind
// or is still creating.
func (r *request) createVolume(p pool, name volumeName, format string, size int64, backing string) (volume, error) {
	if parsed, _ := parseVolumeName(name.String()); parsed != name {
		return volume{}, r.errorf("cannot have a volume named %q", name)
	}
	doc := volumeXML(name, format, size, backing)
	ref, err := r.StorageVolCreateXML(p.StoragePool, doc, 0)
	if hasCode(err, rpc.ErrStorageVolExist) {
		if err = r.deleteVolume(rpc.StorageVol{Pool: p.Name, Name: name.String()}); err == nil {
			ref, err = r.StorageVolCreateXML(p.StoragePool, doc, 0)
		}
	}
	return volume{ref, name}, err
}

// deleteVolume waits until no other call uses a volume, and deletes it if it exists.
func (r *request) deleteVolume(v rpc.StorageVol) error {
	return r.poll(func() (bool, error) {
		err := r.StorageVolDelete(v, 0)
		if hasCode(err, rpc.ErrOperationInvalid) { // the volume is in use, or its pool has stopped
			_, err = r.StorageVolGetPath(v)
			return err != nil, ignoreNotFound(err)
		}
		return true, ignoreNotFound(err)
	})
}

// deleteVolumes deletes the volumes of an image or a VM whose part starts with prefix.
func (r *request) deleteVolumes(noun, id, prefix string) error {
	volumes, err := r.volumesOf(noun, id)
	for _, v := range volumes {
		if strings.HasPrefix(v.part, prefix) {
			err = errors.Join(err, r.deleteVolume(v.StorageVol))
		}
	}
	return err
}

// fileSize returns the length of a volume's file.
func (r *request) fileSize(v rpc.StorageVol) (int64, error) {
	_, _, size, err := r.StorageVolGetInfoFlags(v, uint32(rpc.StorageVolGetPhysical))
	return int64(size), err
}
