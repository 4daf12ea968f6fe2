package ec2

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

// gibibytes rounds up to the unit of EBS.
func gibibytes(size int64) int32 { return int32(max(1, (size+1<<30-1)>>30)) }

func (s snapshots) list(ctx context.Context, filters ...types.Filter) ([]types.Snapshot, error) {
	request := &ec2.DescribeSnapshotsInput{OwnerIds: []string{"self"}, Filters: filters, MaxResults: aws.Int32(pageSize)}
	return all(ctx, ec2.NewDescribeSnapshotsPaginator(s.ec2, request), func(p *ec2.DescribeSnapshotsOutput) []types.Snapshot { return p.Snapshots })
}

// find returns a snapshot with an ID, a use and one of the states, or ErrNotFound.
func (s snapshots) find(ctx context.Context, id string, u use, states ...types.SnapshotState) (types.Snapshot, error) {
	list, err := s.list(ctx, s.ours(id, u)...)
	return first(slices.DeleteFunc(list, func(snapshot types.Snapshot) bool { return !slices.Contains(states, snapshot.State) }), err)
}

// completed returns a complete snapshot with an ID and a use, or ErrNotFound.
func (s snapshots) completed(ctx context.Context, id string, u use) (types.Snapshot, error) {
	return s.find(ctx, id, u, types.SnapshotStateCompleted)
}

// awaitComplete waits until volumes can be created from a snapshot.
func (s snapshots) awaitComplete(ctx context.Context, id *string) (snapshot types.Snapshot, err error) {
	err = await(ctx, func() (bool, error) {
		err := persist(ctx, func(ctx context.Context) (err error) {
			snapshot, err = first(s.list(ctx, filter("snapshot-id", aws.ToString(id))))
			return err
		})
		if snapshot.State == types.SnapshotStateError {
			return false, s.errorf("could not complete snapshot %s: %s", aws.ToString(id), aws.ToString(snapshot.StateMessage)).WithAction("try again")
		}
		return snapshot.State == types.SnapshotStateCompleted, ignoreGone(err)
	})
	return snapshot, err
}

// ensureUploaded returns the complete snapshot with a mark, and calls upload if there is none.
func (s snapshots) ensureUploaded(ctx context.Context, m mark, upload func() (types.Snapshot, error)) (types.Snapshot, error) {
	if snapshot, err := s.completed(ctx, m.id, m.use); !errors.Is(err, hypervisor.ErrNotFound) {
		return snapshot, err
	}
	if err := s.deleteAll(ctx, m.id, m.use); err != nil { // an upload was interrupted
		return types.Snapshot{}, err
	}
	return upload()
}

type zeros struct{}

func (zeros) ReadAt(p []byte, _ int64) (int, error) {
	clear(p)
	return len(p), nil
}

// blank returns the snapshot from which an installation's new disks are created. Without it, they would read as random
// bytes, and nodes would refuse to format them. The caller must hold the lock useBlank.
func (s snapshots) blank(ctx context.Context, owner string) (types.Snapshot, error) {
	m := mark{use: useBlank, id: blankID(owner), owner: owner, name: "start of a new disk"}
	return s.ensureUploaded(ctx, m, func() (types.Snapshot, error) {
		return s.upload(ctx, m, io.NewSectionReader(zeros{}, 0, hypervisor.BlankSize), func() {})
	})
}

func blankID(owner string) string { return uuid.NewSHA1(uuid.Nil, []byte(owner)).String() }

// copyOf returns a snapshot of a volume for a new disk, and continues with one that an earlier attempt has started.
func (s snapshots) copyOf(ctx context.Context, source types.Volume, spec hypervisor.DiskSpec) (types.Snapshot, error) {
	started, err := s.find(ctx, spec.ID, useCopy, types.SnapshotStatePending, types.SnapshotStateCompleted)
	if errors.Is(err, hypervisor.ErrNotFound) {
		var out *ec2.CreateSnapshotOutput
		tagging := s.tagging(mark{use: useCopy, id: spec.ID, owner: spec.Owner, name: spec.Name}, types.ResourceTypeSnapshot)
		if out, err = s.ec2.CreateSnapshot(ctx, &ec2.CreateSnapshotInput{VolumeId: source.VolumeId, TagSpecifications: tagging}); err == nil {
			started.SnapshotId = out.SnapshotId
		}
	}
	if err != nil {
		return started, err
	}
	return s.awaitComplete(ctx, started.SnapshotId)
}

func (s snapshots) delete(ctx context.Context, id *string) error {
	_, err := s.ec2.DeleteSnapshot(ctx, &ec2.DeleteSnapshotInput{SnapshotId: id}, despite("InvalidSnapshot.InUse")) // by an AMI that was just deregistered
	return ignoreGone(err)
}

func (s snapshots) deleteAll(ctx context.Context, id string, u use) error {
	list, err := s.list(ctx, s.ours(id, u)...)
	for _, snapshot := range list {
		if err := s.delete(ctx, snapshot.SnapshotId); err != nil {
			return err
		}
	}
	return err
}

// strayID is the ID under which a snapshot without a use is listed as a disk.
func strayID(snapshot types.Snapshot) string {
	return uuid.NewSHA1(uuid.Nil, []byte(aws.ToString(snapshot.SnapshotId))).String()
}

// strays returns the snapshots that cost money, although no image or disk needs them. One that is pending will
// complete or fail by itself.
func (s snapshots) strays(ctx context.Context, disks []types.Volume) ([]types.Snapshot, error) {
	list, err := s.list(ctx, s.ours(anyID, useImage, useCopy, useBlank)...)
	if err != nil {
		return nil, err
	}
	images, err := s.images(ctx, anyID)
	return slices.DeleteFunc(list, func(snapshot types.Snapshot) bool {
		switch m := markOf(snapshot.Tags); {
		case snapshot.State != types.SnapshotStateCompleted:
			return snapshot.State == types.SnapshotStatePending
		case m.use == useImage:
			return slices.ContainsFunc(images, func(i types.Image) bool { return aws.ToString(i.Name) == s.imageName(m.id) })
		default:
			return m.use == useBlank && hasDisksOf(disks, m.owner)
		}
	}), err
}
