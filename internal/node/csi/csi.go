// Package csi is Pleiad's driver for the Container Storage Interface. Its controller asks Pleiad
// for the volumes of one cluster. Its node service mounts them, and needs no credentials.
// Neither keeps any state.
package csi

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"sync"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	driverName = "csi.pleiad.io"
	version    = "v1.0.0"
	// topologyNode tells the controller which node the scheduler has chosen. It is only a hint,
	// so volumes have no topology.
	topologyNode = driverName + "/node"
	// Keys of the publish context; see model.Volume.
	keySerial, keyPath = "serial", "path"

	fileSystem = "ext4"
	gb         = 1 << 30
)

// Service is the controller or the node service.
type Service interface{ register(*grpc.Server) }

// Serve answers calls on a Unix socket until ctx ends, and then waits for those in progress.
func Serve(ctx context.Context, socket string, log *slog.Logger, services ...Service) error {
	if err := os.Remove(socket); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	server := grpc.NewServer(grpc.ChainUnaryInterceptor(logFailures(log), onePerVolume()))
	spec.RegisterIdentityServer(server, identity{})
	for _, s := range services {
		s.register(server)
	}
	defer context.AfterFunc(ctx, server.GracefulStop)()
	if err := server.Serve(listener); !errors.Is(err, grpc.ErrServerStopped) {
		return err
	}
	return nil
}

func logFailures(log *slog.Logger) grpc.UnaryServerInterceptor {
	return func(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		res, err := next(ctx, req)
		if err != nil {
			log.Warn("a call failed", "method", info.FullMethod, "error", err)
		}
		return res, err
	}
}

// onePerVolume requires the id in every call about a volume, and refuses overlapping changes.
// Callers retry after a timeout, when the first call may still be formatting the volume.
func onePerVolume() grpc.UnaryServerInterceptor {
	var busy sync.Map
	return func(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		r, ok := req.(interface{ GetVolumeId() string })
		switch {
		case ok && r.GetVolumeId() == "":
			return nil, missing("volume_id")
		case ok && info.FullMethod != spec.Node_NodeGetVolumeStats_FullMethodName:
			if _, taken := busy.LoadOrStore(r.GetVolumeId(), nil); taken {
				return nil, status.Errorf(codes.Aborted, "volume %s is busy with another call", r.GetVolumeId())
			}
			defer busy.Delete(r.GetVolumeId())
		}
		return next(ctx, req)
	}
}

func missing(field string) error {
	return status.Errorf(codes.InvalidArgument, "%s must be given", field)
}

func required(field, value string) error {
	if value == "" {
		return missing(field)
	}
	return nil
}

// supported returns an error unless volumes can be used in all these ways.
func supported(capabilities ...*spec.VolumeCapability) error {
	if len(capabilities) == 0 || capabilities[0] == nil {
		return missing("a volume capability")
	}
	for _, c := range capabilities {
		switch mode := c.GetAccessMode().GetMode(); mode {
		case spec.VolumeCapability_AccessMode_SINGLE_NODE_WRITER, spec.VolumeCapability_AccessMode_SINGLE_NODE_SINGLE_WRITER,
			spec.VolumeCapability_AccessMode_SINGLE_NODE_MULTI_WRITER:
		default:
			return status.Errorf(codes.InvalidArgument, "the access mode must be ReadWriteOnce or ReadWriteOncePod (was %s)", mode)
		}
		if t := c.GetMount().GetFsType(); t != "" && t != fileSystem {
			return status.Errorf(codes.InvalidArgument, "the file system must be %s (was %q)", fileSystem, t)
		}
	}
	return nil
}

type identity struct {
	spec.UnimplementedIdentityServer
}

func (identity) GetPluginInfo(context.Context, *spec.GetPluginInfoRequest) (*spec.GetPluginInfoResponse, error) {
	return &spec.GetPluginInfoResponse{Name: driverName, VendorVersion: version}, nil
}

func (identity) Probe(context.Context, *spec.ProbeRequest) (*spec.ProbeResponse, error) {
	return &spec.ProbeResponse{}, nil
}

func (identity) GetPluginCapabilities(context.Context, *spec.GetPluginCapabilitiesRequest) (*spec.GetPluginCapabilitiesResponse, error) {
	service := func(t spec.PluginCapability_Service_Type) *spec.PluginCapability {
		return &spec.PluginCapability{Type: &spec.PluginCapability_Service_{Service: &spec.PluginCapability_Service{Type: t}}}
	}
	online := &spec.PluginCapability_VolumeExpansion{Type: spec.PluginCapability_VolumeExpansion_ONLINE}
	return &spec.GetPluginCapabilitiesResponse{Capabilities: []*spec.PluginCapability{
		service(spec.PluginCapability_Service_CONTROLLER_SERVICE),
		service(spec.PluginCapability_Service_VOLUME_ACCESSIBILITY_CONSTRAINTS),
		{Type: &spec.PluginCapability_VolumeExpansion_{VolumeExpansion: online}},
	}}, nil
}
