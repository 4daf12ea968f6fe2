package kubeobjects

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// PauseName is that of the ResourceQuota which keeps new pods from taking a volume while its contents are replaced.
const PauseName = "pleiad-restore"

// Object is one of Kubernetes, as in JSON.
type Object map[string]any

// in returns the object at a path of fields, or nil.
func (o Object) in(path ...string) Object {
	for _, field := range path {
		switch next := o[field].(type) {
		case map[string]any:
			o = next
		case Object:
			o = next
		default:
			return nil
		}
	}
	return o
}

// each returns the objects in a list.
func (o Object) each(field string) (all []Object) {
	list, _ := o[field].([]any)
	for _, item := range list {
		if fields, ok := item.(map[string]any); ok {
			all = append(all, fields)
		}
	}
	return all
}

func (o Object) text(field string) string {
	value, _ := o[field].(string)
	return value
}

func (o Object) remove(fields ...string) {
	for _, field := range fields {
		delete(o, field)
	}
}

func (o Object) claimName() string {
	if o.text("kind") != "PersistentVolumeClaim" {
		return ""
	}
	return o.in("metadata").text("namespace") + "/" + o.in("metadata").text("name")
}

func core(kind, namespace, name string, spec Object) Object {
	metadata := Object{"name": name}
	if namespace != "" {
		metadata["namespace"] = namespace
	}
	return Object{"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": spec}
}

// Namespace returns a plain one.
func Namespace(name string) Object { return core("Namespace", "", name, Object{}) }

// Pause returns the ResourceQuota PauseName.
func Pause(namespace string) Object {
	return core("ResourceQuota", namespace, PauseName, Object{"hard": Object{"pods": "0"}})
}

// VolumeName returns that of the PersistentVolume of a restored disk.
func VolumeName(diskID string) string { return "restored-" + diskID }

// Bind returns a PersistentVolume for a restored disk, and its claim. That is the one among saved, or else a plain one.
func Bind(part model.RestoredPart, saved []Object) []Object {
	namespace, name, _ := strings.Cut(part.Target, "/")
	size := Object{"storage": fmt.Sprintf("%dGi", part.CapacityGB)}
	mode := map[bool]string{false: "Filesystem", true: "Block"}[part.Block]

	claim := core("PersistentVolumeClaim", namespace, name, Object{"accessModes": []string{"ReadWriteOnce"}})
	if i := slices.IndexFunc(saved, func(o Object) bool { return o.claimName() == part.Target }); i >= 0 && saved[i].in("spec") != nil {
		claim = saved[i]
	}

	spec := claim.in("spec")
	spec.remove("selector", "dataSource", "dataSourceRef")
	maps.Copy(spec, Object{"volumeName": VolumeName(part.FilledID), "volumeMode": mode, "storageClassName": part.StorageClass,
		"resources": Object{"requests": size}})

	volume := core("PersistentVolume", "", VolumeName(part.FilledID), Object{
		"accessModes": spec["accessModes"], "volumeMode": mode, "storageClassName": part.StorageClass, "capacity": size,
		"persistentVolumeReclaimPolicy": "Delete", "claimRef": Object{"namespace": namespace, "name": name},
		"csi": Object{"driver": driverName, "volumeHandle": part.FilledID, "fsType": "ext4"},
	})
	volume.in("metadata")["annotations"] = Object{"pv.kubernetes.io/provisioned-by": driverName} // or nothing would ever delete the disk
	return []Object{volume, claim}
}

// WithoutClaims returns the objects, except for the claims that match.
func WithoutClaims(all []Object, match func(claim string) bool) []Object {
	return slices.DeleteFunc(slices.Clone(all), func(o Object) bool { return o.claimName() != "" && match(o.claimName()) })
}

// Claims returns the names of the claims among objects.
func Claims(all []Object) (names []string) {
	for _, o := range all {
		if name := o.claimName(); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// List returns the input of "kubectl apply".
func List(all []Object) ([]byte, error) {
	return json.Marshal(Object{"apiVersion": "v1", "kind": "List", "items": all})
}
