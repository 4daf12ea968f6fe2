package objects

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input/userdata"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

func init() {
	nouns[manifest.KindVM] = &noun[model.VM, *manifest.VM]{
		kind: "vm", path: "/vms", stored: store.VMs,
		id: func(o *model.VM) string { return o.ID },
		key: func(v View, vm *model.VM) manifest.Key {
			if vm.IsNode() {
				return manifest.Key{}
			}
			return v.keyIn(manifest.KindVM, vm.ProjectID, vm.Name)
		},
		lookup: func(v View, k manifest.Key) []*model.VM {
			all := listed(v, store.VMs, "projectId", v.ID(manifest.KindProject, k.In))
			return slices.DeleteFunc(all, func(vm *model.VM) bool { return !strings.EqualFold(vm.Name, k.Name) })
		},
		describe: describeVM, align: alignVM, create: createVM, update: updateVM, remove: removeVM,
		fault: func(vm *model.VM) (string, *Operation) { return faultIf(vm.State == model.VMError, vm.Error), nil },
	}
}

// put adds an entry to a map that may be nil.
func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}

func describeVM(v View, vm *model.VM) *manifest.VM {
	d := manifest.Carry[manifest.VM](vm)
	d.Project, d.Image = v.Path(manifest.KindProject, vm.ProjectID), cmp.Or(v.Path(manifest.KindImage, vm.SourceImageID), vm.SourceImageID)
	d.Power, d.Access = manifest.PowerStopped, manifest.AccessOf(vm.RoleBindings)
	if isOn(vm) {
		d.Power = strings.ToLower(string(vm.State))
	}
	for _, disk := range vm.AttachedDisks {
		switch {
		case disk.BootDisk:
			d.DiskFlavor, d.DiskSizeGB = disk.Flavor, disk.CapacityGB
		case disk.Kind == model.FlavorPersistentDisk:
			put(&d.Disks, disk.Name, *manifest.Carry[manifest.Mount](disk))
		default:
			put(&d.EphemeralDisks, disk.Name, *manifest.Carry[manifest.EphemeralDisk](disk))
		}
	}
	for _, n := range vm.Networks {
		d.Subnets = append(d.Subnets, v.Path(manifest.KindSubnet, n.SubnetID))
	}
	if v.May(policy.Change, EntityOf(manifest.KindVM, vm.ID)) { // the API does not even show their names
		describeSecrets(vm, d)
	}
	return d
}

func describeSecrets(vm *model.VM, d *manifest.VM) {
	secret := func(field, value string) manifest.Secret {
		return manifest.Secret{Env: manifest.Placeholder(d.Key(), field).Env, Value: value}
	}
	if vm.UserData != "" {
		d.UserData = secret("user data", vm.UserData)
	}
	for name, value := range vm.Environment {
		put(&d.Environment, name, secret(name, value))
	}
}

func isOn(vm *model.VM) bool { return vm.State == model.VMStarted || vm.State == model.VMSuspended }

func alignVM(v View, vm *model.VM, want, have *manifest.VM) (err error) {
	want.Power = cmp.Or(want.Power, manifest.PowerStarted)
	if want.Tags != nil {
		want.Tags = slices.Concat(vm.Tags, missingTags(vm, want))
	}
	if plain, err := userdata.Read([]byte(want.UserData.Value)); err == nil {
		want.UserData.Value = plain
	}
	if !v.May(policy.Change, EntityOf(manifest.KindVM, vm.ID)) {
		have.UserData, have.Environment = want.UserData, want.Environment
	}
	want.Disks, err = model.Respell("disks", want.Disks, slices.Collect(maps.Keys(have.Disks)), strings.Clone)
	return err
}

func missingTags(vm *model.VM, want *manifest.VM) []string {
	return slices.DeleteFunc(slices.Clone(want.Tags), func(tag string) bool { return slices.Contains(vm.Tags, tag) })
}

func createVM(v View, d *manifest.VM) (*Operation, error) {
	spec := manifest.Carry[model.VMCreateSpec](d)
	spec.SourceImageID, spec.Subnets = v.ID(manifest.KindImage, d.Image), v.ids(manifest.KindSubnet, d.Subnets)
	spec.UserData, spec.Affinities = d.UserData.Value, v.inZone(d.Zone)
	spec.AttachedDisks = []model.AttachedDiskCreateSpec{{Name: "boot", Kind: model.FlavorEphemeralDisk, Flavor: d.DiskFlavor, CapacityGB: d.DiskSizeGB, BootDisk: true}}
	for _, name := range slices.Sorted(maps.Keys(d.EphemeralDisks)) {
		disk := manifest.Carry[model.AttachedDiskCreateSpec](d.EphemeralDisks[name])
		disk.Name, disk.Kind = name, model.FlavorEphemeralDisk
		spec.AttachedDisks = append(spec.AttachedDisks, *disk)
	}
	for name, secret := range d.Environment {
		put(&spec.Environment, name, secret.Value)
	}
	return post(v.projectPath(d.Project)+"/vms", spec), nil
}

func updateVM(v View, vm *model.VM, want *manifest.VM, changed manifest.Differences) (*Operation, error) {
	resize := post("/resize", model.VMResizeOperation{Flavor: want.Flavor}).says("change the flavor")
	if isOn(vm) {
		resize = stopVM()
	}
	if tags := missingTags(vm, want); len(tags) > 0 {
		return post("/tags", model.Tag{Value: tags[0]}).says("add the tag %s", tags[0]).removing(changed.In("tags")), nil
	}
	return cmp.Or(
		protection(want.DeletionProtection, changed),
		allowedSources(want.AllowedSources).removing(changed.In("allowedSources")),
		dataSchedule(want.BackupSchedule, changed),
		post("/set_metadata", model.VMMetadata{Metadata: want.Metadata}).says("set the metadata").removing(changed.In("metadata")),
		resize.removing(changed.In("flavor")),
		changeDisks(v, vm, want, changed),
		changePower(vm, want.Power).removing(changed.In("power")),
	), nil
}

func allowedSources(list *string) *Operation {
	spec := model.AllowedSourcesSpec{AllowedSources: *cmp.Or(list, new(string))}
	return post("/set_allowed_sources", spec).says("set the allowed sources")
}

func changeDisks(v View, vm *model.VM, want *manifest.VM, changed manifest.Differences) *Operation {
	for _, disk := range vm.AttachedDisks {
		if op := detach(disk).removing(changed.In("disks", disk.Name)); op != nil && disk.Kind == model.FlavorPersistentDisk {
			return op
		}
	}
	missing := changed.In("disks")
	if len(missing) == 0 {
		return nil
	}
	name := missing[0].Path[1]
	spec := model.VMDiskOperation{DiskID: v.ID(manifest.KindDisk, want.Project+"/"+name), Arguments: map[string]string{"path": want.Disks[name].Path}}
	return post("/attach_disk", spec).says("attach disk %s", name).removing(missing[:1])
}

func detach(disk model.AttachedDisk) *Operation {
	return post("/detach_disk", model.VMDiskOperation{DiskID: disk.ID}).says("detach disk %s", disk.Name)
}

func stopVM() *Operation {
	return post("/stop", nil).says("stop the VM").causing(model.EffectRestart, 0)
}

func changePower(vm *model.VM, to string) *Operation {
	switch {
	case to == manifest.PowerStopped:
		return stopVM()
	case vm.State == model.VMSuspended:
		return post("/resume", nil).says("resume the VM")
	case vm.State == model.VMStarted:
		return post("/suspend", nil).says("suspend the VM").causing(model.EffectRestart, 0)
	}
	return post("/start", nil).says("start the VM")
}

func removeVM(vm *model.VM, _ *manifest.VM) *Operation {
	last := deletion(model.EffectDataLoss, "delete the VM and its ephemeral disks")
	if vm.DeletionProtection { // it is refused before the VM has stopped
		return last
	}

	if isOn(vm) {
		return stopVM()
	}
	for _, disk := range vm.AttachedDisks {
		if disk.Kind == model.FlavorPersistentDisk {
			return detach(disk)
		}
	}
	return last
}
