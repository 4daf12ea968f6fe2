package csi

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"k8s.io/mount-utils"
	"k8s.io/utils/exec"

	"github.com/pleiad/pleiad/internal/model"
)

type node struct {
	spec.UnimplementedNodeServer
	name, root string
	devices    devices
	mounter    *mount.SafeFormatAndMount
	resizer    *mount.ResizeFs
}

// NewNode returns the service of the named node. Below root are sys and the file systems that
// the host mounts into a container.
func NewNode(name, root string) Service {
	return &node{
		name: name, root: root, devices: devices(filepath.Join(root, "sys/block")),
		mounter: mount.NewSafeFormatAndMount(mount.NewWithoutSystemd(""), exec.New()), resizer: mount.NewResizeFs(exec.New()),
	}
}

func (n *node) register(s *grpc.Server) {
	spec.RegisterNodeServer(s, n)
	s.RegisterService(&registration, nil)
}

func (n *node) NodeGetInfo(context.Context, *spec.NodeGetInfoRequest) (*spec.NodeGetInfoResponse, error) {
	return &spec.NodeGetInfoResponse{
		NodeId: n.name, MaxVolumesPerNode: model.MaxNodeVolumes,
		AccessibleTopology: &spec.Topology{Segments: map[string]string{topologyNode: n.name}},
	}, nil
}

func (*node) NodeGetCapabilities(context.Context, *spec.NodeGetCapabilitiesRequest) (*spec.NodeGetCapabilitiesResponse, error) {
	res := &spec.NodeGetCapabilitiesResponse{}
	for _, t := range []spec.NodeServiceCapability_RPC_Type{
		spec.NodeServiceCapability_RPC_STAGE_UNSTAGE_VOLUME,
		spec.NodeServiceCapability_RPC_EXPAND_VOLUME,
		spec.NodeServiceCapability_RPC_GET_VOLUME_STATS,
		spec.NodeServiceCapability_RPC_SINGLE_NODE_MULTI_WRITER,
	} {
		rpc := &spec.NodeServiceCapability_Rpc{Rpc: &spec.NodeServiceCapability_RPC{Type: t}}
		res.Capabilities = append(res.Capabilities, &spec.NodeServiceCapability{Type: rpc})
	}
	return res, nil
}

// NodeStageVolume does nothing in a container, where the host has mounted the volume. kubelet
// would never unstage a file system that is also mounted elsewhere.
func (n *node) NodeStageVolume(ctx context.Context, req *spec.NodeStageVolumeRequest) (*spec.NodeStageVolumeResponse, error) {
	err := cmp.Or(required("staging_target_path", req.StagingTargetPath), supported(req.VolumeCapability))
	if serial := req.PublishContext[keySerial]; err == nil && serial != "" && req.VolumeCapability.GetBlock() == nil {
		err = n.stageDevice(ctx, serial, req.StagingTargetPath, req.VolumeCapability.GetMount().GetMountFlags())
	}
	return &spec.NodeStageVolumeResponse{}, err
}

// stageDevice mounts a disk. It formats only an empty one.
func (n *node) stageDevice(ctx context.Context, serial, target string, options []string) error {
	device, err := n.devices.await(ctx, serial)
	if err != nil {
		return err
	}
	mounted, err := n.mounter.IsMountPoint(target)
	if err == nil && !mounted {
		err = n.mountDisk(ctx, device, target, options)
	}
	if err != nil || slices.Contains(options, "ro") {
		return err
	}
	_, err = n.resizer.Resize(device, target) // the disk may have grown, or be a larger clone
	return err
}

// bindMounted refuses a plain directory, where data would end up on the node's root disk.
func (n *node) bindMounted(source, target string, options []string) error {
	mounted, err := n.mounter.IsMountPoint(source)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if !mounted {
		return status.Errorf(codes.FailedPrecondition, "the volume is not mounted at %s", source)
	}
	if err := os.MkdirAll(target, 0o750); err != nil {
		return err
	}
	return n.bind(source, target, options)
}

func (n *node) bindDevice(ctx context.Context, serial, target string, options []string) error {
	if serial == "" {
		return status.Errorf(codes.InvalidArgument, "node %s is a system container, which has no block devices; use volumeMode Filesystem", n.name)
	}
	device, err := n.devices.await(ctx, serial)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(target, os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), n.bind(device, target, options))
}

func (n *node) bind(source, target string, options []string) error {
	if mounted, err := n.mounter.IsMountPoint(target); mounted || err != nil {
		return err
	}
	return n.mounter.Mount(source, target, "", append(options, "bind"))
}

func (n *node) NodeUnstageVolume(_ context.Context, req *spec.NodeUnstageVolumeRequest) (*spec.NodeUnstageVolumeResponse, error) {
	if req.StagingTargetPath == "" {
		return nil, missing("staging_target_path")
	}
	return &spec.NodeUnstageVolumeResponse{}, mount.CleanupMountPoint(req.StagingTargetPath, n.mounter, true)
}

func (n *node) NodePublishVolume(ctx context.Context, req *spec.NodePublishVolumeRequest) (*spec.NodePublishVolumeResponse, error) {
	err := cmp.Or(required("target_path", req.TargetPath), required("staging_target_path", req.StagingTargetPath), supported(req.VolumeCapability))
	if err != nil {
		return nil, err
	}
	options := req.VolumeCapability.GetMount().GetMountFlags()
	if req.Readonly {
		options = append(options, "ro")
	}
	switch serial, path := req.PublishContext[keySerial], req.PublishContext[keyPath]; {
	case req.VolumeCapability.GetBlock() != nil:
		err = n.bindDevice(ctx, serial, req.TargetPath, options)
	case serial != "":
		err = n.bindMounted(req.StagingTargetPath, req.TargetPath, options)
	case path != "":
		err = n.bindMounted(filepath.Join(n.root, path), req.TargetPath, options)
	default:
		err = missing("publish_context")
	}
	return &spec.NodePublishVolumeResponse{}, err
}

func (n *node) NodeUnpublishVolume(_ context.Context, req *spec.NodeUnpublishVolumeRequest) (*spec.NodeUnpublishVolumeResponse, error) {
	if req.TargetPath == "" {
		return nil, missing("target_path")
	}
	// A drained node can lose the disk before kubelet has unstaged it. A failure to flush must
	// not prevent the unmount. The file systems of containers are the host's concern.
	if s, err := statVolume(req.TargetPath); err == nil && n.devices.numbered(s.Dev) != "" {
		if f, err := os.Open(req.TargetPath); err == nil {
			_ = unix.Syncfs(int(f.Fd()))
			f.Close()
		}
	}
	return &spec.NodeUnpublishVolumeResponse{}, mount.CleanupMountPoint(req.TargetPath, n.mounter, true)
}

func (n *node) NodeExpandVolume(_ context.Context, req *spec.NodeExpandVolumeRequest) (*spec.NodeExpandVolumeResponse, error) {
	s, err := statVolume(req.VolumePath)
	if err != nil {
		return nil, err
	}
	device := n.devices.numbered(cmp.Or(s.Rdev, s.Dev))
	if device == "" {
		return &spec.NodeExpandVolumeResponse{}, nil // the host has enlarged the container's file system
	}
	if err := n.devices.rescan(device); err != nil {
		return nil, err
	}
	size, err := deviceSize(device)
	switch {
	case err != nil:
	case size < req.CapacityRange.GetRequiredBytes():
		err = status.Errorf(codes.Unavailable, "%s still has only %d bytes", device, size)
	case s.Rdev == 0:
		_, err = n.resizer.Resize(device, req.VolumePath)
	}
	return &spec.NodeExpandVolumeResponse{CapacityBytes: size}, err
}

func (n *node) NodeGetVolumeStats(_ context.Context, req *spec.NodeGetVolumeStatsRequest) (*spec.NodeGetVolumeStatsResponse, error) {
	s, err := statVolume(req.VolumePath)
	if err != nil {
		return nil, err
	}
	if s.Rdev != 0 {
		size, err := deviceSize(req.VolumePath)
		return &spec.NodeGetVolumeStatsResponse{Usage: []*spec.VolumeUsage{{Unit: spec.VolumeUsage_BYTES, Total: size}}}, err
	}
	var f unix.Statfs_t
	err = unix.Statfs(req.VolumePath, &f)
	return &spec.NodeGetVolumeStatsResponse{Usage: []*spec.VolumeUsage{
		{Unit: spec.VolumeUsage_BYTES, Total: int64(f.Blocks) * f.Bsize, Available: int64(f.Bavail) * f.Bsize, Used: int64(f.Blocks-f.Bfree) * f.Bsize},
		{Unit: spec.VolumeUsage_INODES, Total: int64(f.Files), Available: int64(f.Ffree), Used: int64(f.Files - f.Ffree)},
	}}, err
}

// statVolume describes a published volume. Rdev is set only for a raw block device.
func statVolume(path string) (s unix.Stat_t, err error) {
	if path == "" {
		return s, missing("volume_path")
	}
	if err = unix.Stat(path, &s); errors.Is(err, fs.ErrNotExist) {
		err = status.Errorf(codes.NotFound, "there is no volume at %s", path)
	}
	return s, err
}
