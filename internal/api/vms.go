package api

import (
	"context"
	"io"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/input/userdata"
	"github.com/pleiad/pleiad/internal/model"
	conditions "github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// VMs is the service that manages VMs.
type VMs interface {
	CreateVM(ctx context.Context, projectID string, spec model.VMCreateSpec) (*model.Task, error)
	StartVM(ctx context.Context, id string) (*model.Task, error)
	StopVM(ctx context.Context, id string) (*model.Task, error)
	RestartVM(ctx context.Context, id string) (*model.Task, error)
	SuspendVM(ctx context.Context, id string) (*model.Task, error)
	ResumeVM(ctx context.Context, id string) (*model.Task, error)
	ResizeVM(ctx context.Context, id string, op model.VMResizeOperation) (*model.Task, error)
	DeleteVM(ctx context.Context, id string) (*model.Task, error)
	AttachDisk(ctx context.Context, vmID string, op model.VMDiskOperation) (*model.Task, error)
	DetachDisk(ctx context.Context, vmID string, op model.VMDiskOperation) (*model.Task, error)
	// AttachISO reads body to its end before it returns.
	AttachISO(ctx context.Context, vmID, name string, body io.Reader) (*model.Task, error)
	DetachISO(ctx context.Context, vmID string) (*model.Task, error)
	SetMetadata(ctx context.Context, vmID string, spec model.VMMetadata) (*model.Task, error)
	AddTag(ctx context.Context, vmID string, tag model.Tag) (*model.Task, error)
	// ImageOfVM creates an image from a VM.
	ImageOfVM(ctx context.Context, vmID string, spec model.ImageCreateSpec) (*model.Task, error)
	// ConsoleTicket returns a task whose resourceProperties are a model.ConsoleTicket.
	ConsoleTicket(ctx context.Context, vmID string) (*model.Task, error)
	// VMNetworks returns a task whose resourceProperties are a model.VMNetworks.
	VMNetworks(ctx context.Context, id string) (*model.Task, error)
}

var vms = &noun[model.VM]{
	description: description{tag: "vms", kind: "vm", path: "/v1/vms", notFound: model.CodeVMNotFound},
	source:      vmSource,
	head:        func(v *model.VM) head { return headOf(&v.Meta) },
	conditions:  func(v *model.VM) *[]model.Condition { return &v.Conditions },
	place:       func(v *model.VM) place { return place{vmID: v.ID} },
	filters: map[string]func(*model.VM) []string{
		"name":      value(func(v *model.VM) string { return v.Name }),
		"projectId": value(func(v *model.VM) string { return v.ProjectID }),
		"clusterId": value(func(v *model.VM) string { return v.ClusterID }),
		"hostId":    value(func(v *model.VM) string { return v.HostID }),
	},
	complete: func(v *model.VM) {
		orEmpty(&v.Cost)
		orEmpty(&v.AttachedDisks)
		v.Warnings = append(v.Warnings, userdata.Warnings(v.UserData)...)
		v.Environment, v.UserData = nil, "" // these often contain secrets
		v.Relocation = model.Relocation{}
	},
	relate: func(ctx context.Context, from objects, v *model.VM) error {
		host, _ := hosts.source(from).Get(ctx, v.HostID) // one that is gone does not answer
		v.Health = conditions.OfVM(v, host)
		return nil
	},
}

func vmRoutes(s *server) {
	listIn(s, vms.op("listVMs", "GET /v1/projects/{id}/vms", "List the VMs of a project"), projects, "projectId", vms, "name")
	change(s, vms.op("createVM", "POST /v1/projects/{id}/vms", "Create a VM"), projects,
		protectingNew(s, func(spec *model.VMCreateSpec) *bool { return &spec.DeletionProtection }, createVM(s.VMs)))
	protectionRoute(s, vms, "VM", policy.Grant, s.Protection.ProtectVM)
	get(s, vms.op("getVM", "GET /v1/vms/{id}", "Show a VM"), vms)
	act(s, vms.op("deleteVM", "DELETE /v1/vms/{id}", "Delete a VM that is powered off"), vms, s.VMs.DeleteVM)
	listIn(s, vms.op("listVMTasks", "GET /v1/vms/{id}/tasks", "List the tasks of a VM"), vms, "entityId", tasks, "state")
	act(s, vms.op("startVM", "POST /v1/vms/{id}/start", "Start a VM"), vms, s.VMs.StartVM)
	act(s, vms.op("stopVM", "POST /v1/vms/{id}/stop", "Shut down a VM, by force if necessary"), vms, s.VMs.StopVM)
	act(s, vms.op("restartVM", "POST /v1/vms/{id}/restart", "Restart a VM"), vms, s.VMs.RestartVM)
	change(s, vms.op("resizeVM", "POST /v1/vms/{id}/resize", "Change the flavor of a stopped VM"), vms, s.VMs.ResizeVM)
	act(s, vms.op("suspendVM", "POST /v1/vms/{id}/suspend", "Suspend a VM"), vms, s.VMs.SuspendVM)
	act(s, vms.op("resumeVM", "POST /v1/vms/{id}/resume", "Resume a suspended VM"), vms, s.VMs.ResumeVM)
	change(s, vms.op("attachDisk", "POST /v1/vms/{id}/attach_disk", "Attach a persistent disk to a VM"), vms, s.VMs.AttachDisk)
	change(s, vms.op("detachDisk", "POST /v1/vms/{id}/detach_disk", "Detach a persistent disk from a VM"), vms, s.VMs.DetachDisk)
	change(s, vms.op("setVMMetadata", "POST /v1/vms/{id}/set_metadata", "Replace the metadata of a VM"), vms, s.VMs.SetMetadata)
	change(s, vms.op("setVMAllowedSources", "POST /v1/vms/{id}/set_allowed_sources", "Say who may connect to a VM"), vms,
		func(ctx context.Context, id string, spec model.AllowedSourcesSpec) (*model.Task, error) {
			return s.Firewalls.SetVMSources(ctx, id, spec)
		})
	change(s, vms.op("addVMTag", "POST /v1/vms/{id}/tags", "Add a tag to a VM"), vms, s.VMs.AddTag)
	change(s, vms.op("createVMImage", "POST /v1/vms/{id}/create_image", "Create an image from a stopped VM"), vms, s.VMs.ImageOfVM)
	attachISORoute(s, vms.op("attachISO", "POST /v1/vms/{id}/attach_iso", "Insert a disc image into the drive of a VM"))
	act(s, vms.op("detachISO", "POST /v1/vms/{id}/detach_iso", "Eject the disc image from the drive of a VM"), vms, s.VMs.DetachISO)
	roleRoutes(s, "VM", vms, func(v model.VM) []model.RoleBinding { return v.RoleBindings })
	getTask(s, vms.op("getMKSTicket", "GET /v1/vms/{id}/mks_ticket", "Create a ticket for the console of a VM (it is in the properties of the returned task)"), s.VMs.ConsoleTicket)
	getTask(s, vms.op("getVMNetworks", "GET /v1/vms/{id}/subnets", "List the network connections of a VM (they are in the properties of the returned task)"), s.VMs.VMNetworks)
}

// Firewalls is the service that changes the allowed sources of VMs. Those of a cluster are one of its options.
type Firewalls interface {
	SetVMSources(ctx context.Context, id string, spec model.AllowedSourcesSpec) (*model.Task, error)
}

// createVM passes on user data in the form that cloud-init understands.
func createVM(service VMs) func(context.Context, string, model.VMCreateSpec) (*model.Task, error) {
	return func(ctx context.Context, projectID string, spec model.VMCreateSpec) (_ *model.Task, err error) {
		if spec.UserData, err = userdata.ReadLeniently([]byte(spec.UserData), tolerance(ctx)); err != nil {
			return nil, model.Errorf(model.CodeInvalidEntity, "userData: %v", err)
		}
		return service.CreateVM(ctx, projectID, spec)
	}
}

// getTask serves a GET on a VM whose answer is a task.
func getTask(s *server, o huma.Operation, do func(context.Context, string) (*model.Task, error)) {
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (*answer[model.Task], error) {
		if _, err := vms.find(ctx, s.objects, in.ID); err != nil {
			return answered(ctx, s, model.Task{}, err)
		}
		return answerTask(ctx, s)(do(ctx, in.ID))
	})
}

// isoUpload is the input of an upload to a VM.
type isoUpload struct {
	ID string `path:"id"`
	upload
}

func attachISORoute(s *server, o huma.Operation) {
	o.Description += " The body is multipart/form-data with the part file, whose file name becomes the name of the disc image."
	registerUpload(s, o, nil, func(ctx context.Context, in *isoUpload) (*answer[model.Task], error) {
		if _, err := vms.find(ctx, s.objects, in.ID); err != nil {
			return answered(ctx, s, model.Task{}, err)
		}
		part, err := filePart(&in.upload, nil)
		if err != nil {
			return answered(ctx, s, model.Task{}, err)
		}
		return answerTask(ctx, s)(receive(part, func(name string, body io.Reader) (*model.Task, error) {
			return s.VMs.AttachISO(ctx, in.ID, name, body)
		}))
	})
}
