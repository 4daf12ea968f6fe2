package csi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/pleiad/pleiad/internal/model"
)

type controller struct {
	spec.UnimplementedControllerServer
	pleiad client
}

// NewController returns the controller service. dir has the files token, urls and ca.crt.
func NewController(dir string) Service { return &controller{pleiad: client{dir: dir}} }

func (c *controller) register(s *grpc.Server) { spec.RegisterControllerServer(s, c) }

func (*controller) ControllerGetCapabilities(context.Context, *spec.ControllerGetCapabilitiesRequest) (*spec.ControllerGetCapabilitiesResponse, error) {
	res := &spec.ControllerGetCapabilitiesResponse{}
	for _, t := range []spec.ControllerServiceCapability_RPC_Type{
		spec.ControllerServiceCapability_RPC_CREATE_DELETE_VOLUME,
		spec.ControllerServiceCapability_RPC_PUBLISH_UNPUBLISH_VOLUME,
		spec.ControllerServiceCapability_RPC_LIST_VOLUMES,
		spec.ControllerServiceCapability_RPC_LIST_VOLUMES_PUBLISHED_NODES,
		spec.ControllerServiceCapability_RPC_EXPAND_VOLUME,
		spec.ControllerServiceCapability_RPC_CLONE_VOLUME,
		spec.ControllerServiceCapability_RPC_CREATE_DELETE_SNAPSHOT,
		spec.ControllerServiceCapability_RPC_LIST_SNAPSHOTS,
		spec.ControllerServiceCapability_RPC_SINGLE_NODE_MULTI_WRITER,
	} {
		rpc := &spec.ControllerServiceCapability_Rpc{Rpc: &spec.ControllerServiceCapability_RPC{Type: t}}
		res.Capabilities = append(res.Capabilities, &spec.ControllerServiceCapability{Type: rpc})
	}
	return res, nil
}

func (c *controller) CreateVolume(ctx context.Context, req *spec.CreateVolumeRequest) (*spec.CreateVolumeResponse, error) {
	want, err := volumeSpec(req.Name, req.Parameters, "pvc")
	if err := cmp.Or(err, supported(req.VolumeCapabilities...)); err != nil {
		return nil, err
	}
	if want.CapacityGB, err = gigabytes(req.CapacityRange); err != nil {
		return nil, err
	}
	source := req.VolumeContentSource
	want.SourceID = cmp.Or(source.GetSnapshot().GetSnapshotId(), source.GetVolume().GetVolumeId())
	if preferred := req.AccessibilityRequirements.GetPreferred(); len(preferred) > 0 {
		want.Node = preferred[0].Segments[topologyNode]
	}
	v, err := c.create(ctx, want)
	if err != nil {
		return nil, err
	}
	if v.CapacityGB < want.CapacityGB || exceeds(sizeOf(v), req.CapacityRange) {
		return nil, status.Errorf(codes.AlreadyExists, "volume %s exists with a capacity of %d GB", req.Name, v.CapacityGB)
	}
	return &spec.CreateVolumeResponse{Volume: &spec.Volume{VolumeId: v.ID, CapacityBytes: sizeOf(v), ContentSource: source}}, nil
}

func (c *controller) create(ctx context.Context, want model.VolumeCreateSpec) (model.Volume, error) {
	v, err := c.pleiad.create(ctx, want)
	if err == nil && (v.SourceID != want.SourceID || v.Snapshot != want.Snapshot) {
		err = status.Errorf(codes.AlreadyExists, "%s exists with another source", want.Name)
	}
	return v, err
}

// volumeSpec reads the parameters of a class, to which Kubernetes adds the name of the requester.
func volumeSpec(name string, parameters map[string]string, requester string) (model.VolumeCreateSpec, error) {
	const added = "csi.storage.k8s.io/"
	s := model.VolumeCreateSpec{Name: name, Flavor: parameters["flavor"]}
	for key := range parameters {
		if key != "flavor" && !strings.HasPrefix(key, added) {
			return s, status.Errorf(codes.InvalidArgument, "unknown parameter %q; the only one is flavor", key)
		}
	}
	if claim := parameters[added+requester+"/name"]; claim != "" {
		s.Claim = parameters[added+requester+"/namespace"] + "/" + claim
	}
	if model.ValidateName("name", name) != nil { // CSI allows more names than Pleiad
		s.Name = fmt.Sprintf("csi-%.16x", sha256.Sum256([]byte(name)))
	}
	return s, required("name", name)
}

// gigabytes returns the smallest capacity in a range.
func gigabytes(r *spec.CapacityRange) (int, error) {
	n := (max(r.GetRequiredBytes(), 1)-1)/gb + 1
	if n > model.MaxDiskGB || exceeds(n*gb, r) {
		return 0, status.Errorf(codes.OutOfRange, "the capacity must be a whole number of GB from 1 to %d (was %v)", model.MaxDiskGB, r)
	}
	return int(n), nil
}

func exceeds(size int64, r *spec.CapacityRange) bool {
	return r.GetLimitBytes() > 0 && size > r.GetLimitBytes()
}

func sizeOf(v model.Volume) int64 { return int64(v.CapacityGB) * gb }

func (c *controller) DeleteVolume(ctx context.Context, req *spec.DeleteVolumeRequest) (*spec.DeleteVolumeResponse, error) {
	return &spec.DeleteVolumeResponse{}, c.pleiad.delete(ctx, req.VolumeId)
}

func (c *controller) ControllerPublishVolume(ctx context.Context, req *spec.ControllerPublishVolumeRequest) (*spec.ControllerPublishVolumeResponse, error) {
	if err := supported(req.VolumeCapability); err != nil {
		return nil, err
	}
	v, err := c.pleiad.change(ctx, req.VolumeId, "attach", model.VolumeAttachment{Node: req.NodeId})
	return &spec.ControllerPublishVolumeResponse{PublishContext: map[string]string{keySerial: v.Serial, keyPath: v.Path}}, err
}

func (c *controller) ControllerUnpublishVolume(ctx context.Context, req *spec.ControllerUnpublishVolumeRequest) (*spec.ControllerUnpublishVolumeResponse, error) {
	_, err := c.pleiad.change(ctx, req.VolumeId, "detach", model.VolumeAttachment{Node: req.NodeId})
	return &spec.ControllerUnpublishVolumeResponse{}, ignoreNotFound(err)
}

func (c *controller) ControllerExpandVolume(ctx context.Context, req *spec.ControllerExpandVolumeRequest) (*spec.ControllerExpandVolumeResponse, error) {
	if req.CapacityRange == nil {
		return nil, missing("capacity_range")
	}
	capacity, err := gigabytes(req.CapacityRange)
	if err != nil {
		return nil, err
	}
	v, err := c.pleiad.change(ctx, req.VolumeId, "resize", model.DiskResizeOperation{CapacityGB: capacity})
	// Hosts enlarge the file systems of containers, and staging enlarges that of a detached volume.
	return &spec.ControllerExpandVolumeResponse{CapacityBytes: sizeOf(v), NodeExpansionRequired: v.Serial != ""}, err
}

func (c *controller) ValidateVolumeCapabilities(ctx context.Context, req *spec.ValidateVolumeCapabilitiesRequest) (*spec.ValidateVolumeCapabilitiesResponse, error) {
	if len(req.VolumeCapabilities) == 0 {
		return nil, missing("volume_capabilities")
	}
	found, _, err := c.page(ctx, "", 1, func(v model.Volume) bool { return v.ID == req.VolumeId && !v.Snapshot })
	if len(found) == 0 {
		return nil, cmp.Or(err, status.Errorf(codes.NotFound, "the cluster has no volume %q", req.VolumeId))
	}
	if err := supported(req.VolumeCapabilities...); err != nil {
		return &spec.ValidateVolumeCapabilitiesResponse{Message: status.Convert(err).Message()}, nil
	}
	confirmed := &spec.ValidateVolumeCapabilitiesResponse_Confirmed{VolumeCapabilities: req.VolumeCapabilities}
	return &spec.ValidateVolumeCapabilitiesResponse{Confirmed: confirmed}, nil
}

// ListVolumes lets Kubernetes notice a volume that Pleiad has detached from a deleted node.
func (c *controller) ListVolumes(ctx context.Context, req *spec.ListVolumesRequest) (*spec.ListVolumesResponse, error) {
	found, next, err := c.page(ctx, req.StartingToken, req.MaxEntries, func(v model.Volume) bool { return !v.Snapshot })
	res := &spec.ListVolumesResponse{NextToken: next}
	for _, v := range found {
		state := &spec.ListVolumesResponse_VolumeStatus{}
		if v.Node != "" {
			state.PublishedNodeIds = []string{v.Node}
		}
		res.Entries = append(res.Entries, &spec.ListVolumesResponse_Entry{Volume: &spec.Volume{VolumeId: v.ID, CapacityBytes: sizeOf(v)}, Status: state})
	}
	return res, err
}

// page returns up to limit matching volumes, or all if limit is 0, and the token for the rest.
func (c *controller) page(ctx context.Context, token string, limit int32, match func(model.Volume) bool) (_ []model.Volume, next string, _ error) {
	const prefix = "from:"
	first, ok := strings.CutPrefix(token, prefix)
	if !ok && token != "" {
		return nil, "", status.Errorf(codes.Aborted, "unknown starting_token %q", token)
	}
	all, err := c.pleiad.list(ctx)
	all = slices.DeleteFunc(all, func(v model.Volume) bool { return v.ID < first || !match(v) })
	if limit > 0 && len(all) > int(limit) {
		return all[:limit], prefix + all[limit].ID, err
	}
	return all, "", err
}

func (c *controller) CreateSnapshot(ctx context.Context, req *spec.CreateSnapshotRequest) (*spec.CreateSnapshotResponse, error) {
	want, err := volumeSpec(req.Name, req.Parameters, "volumesnapshot")
	if err := cmp.Or(err, required("source_volume_id", req.SourceVolumeId)); err != nil {
		return nil, err
	}
	want.Snapshot, want.SourceID = true, req.SourceVolumeId
	v, err := c.create(ctx, want)
	return &spec.CreateSnapshotResponse{Snapshot: snapshotOf(v)}, err
}

func (c *controller) DeleteSnapshot(ctx context.Context, req *spec.DeleteSnapshotRequest) (*spec.DeleteSnapshotResponse, error) {
	if req.SnapshotId == "" {
		return nil, missing("snapshot_id")
	}
	return &spec.DeleteSnapshotResponse{}, c.pleiad.delete(ctx, req.SnapshotId)
}

func (c *controller) ListSnapshots(ctx context.Context, req *spec.ListSnapshotsRequest) (*spec.ListSnapshotsResponse, error) {
	found, next, err := c.page(ctx, req.StartingToken, req.MaxEntries, func(v model.Volume) bool {
		return v.Snapshot && (req.SnapshotId == "" || req.SnapshotId == v.ID) && (req.SourceVolumeId == "" || req.SourceVolumeId == v.SourceID)
	})
	res := &spec.ListSnapshotsResponse{NextToken: next}
	for _, v := range found {
		res.Entries = append(res.Entries, &spec.ListSnapshotsResponse_Entry{Snapshot: snapshotOf(v)})
	}
	return res, err
}

func snapshotOf(v model.Volume) *spec.Snapshot {
	return &spec.Snapshot{
		SnapshotId: v.ID, SourceVolumeId: v.SourceID, SizeBytes: sizeOf(v), ReadyToUse: true,
		CreationTime: timestamppb.New(time.UnixMilli(v.CreatedTime)),
	}
}
