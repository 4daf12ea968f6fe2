package ec2

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ebs"
	ebstypes "github.com/aws/aws-sdk-go-v2/service/ebs/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

const (
	// blockSize is the only size that EBS's direct API takes.
	blockSize = 512 << 10
	uploaders = 8
	// abandonAfter is the time in minutes after which EBS cancels an upload that has stopped. It allows no shorter one.
	abandonAfter = 10
	// attemptTimeout bounds one request of an upload. It asks for a line of about 200 kbit/s.
	attemptTimeout = 3 * time.Minute
)

// upload creates a snapshot that starts with the content. It calls progress after each block.
func (s snapshots) upload(ctx context.Context, m mark, content *io.SectionReader, progress func()) (types.Snapshot, error) {
	request := &ebs.StartSnapshotInput{VolumeSize: new(int64(gibibytes(content.Size()))), Encrypted: new(true)}

	return s.write(ctx, m, request, func(id *string) (int32, error) {
		count := int32((content.Size() + blockSize - 1) / blockSize)
		return count, s.putBlocks(ctx, id, content, count, progress)
	})
}

// derive creates a snapshot with the content and the key of another, which can then be deleted. It sends no block.
func (s snapshots) derive(ctx context.Context, m mark, parent types.Snapshot) (types.Snapshot, error) {
	request := &ebs.StartSnapshotInput{VolumeSize: new(int64(aws.ToInt32(parent.VolumeSize))), ParentSnapshotId: parent.SnapshotId}

	return s.write(ctx, m, request, func(*string) (int32, error) { return 0, nil })
}

// filler writes the blocks of a snapshot, and returns their number.
type filler func(id *string) (int32, error)

// write starts a snapshot, fills it, and waits until it is complete.
func (s snapshots) write(ctx context.Context, m mark, request *ebs.StartSnapshotInput, fill filler) (snapshot types.Snapshot, _ error) {
	request.Timeout = aws.Int32(abandonAfter)
	for _, t := range s.tags(m) {
		request.Tags = append(request.Tags, ebstypes.Tag{Key: t.Key, Value: t.Value})
	}

	started, err := s.ebs.StartSnapshot(ctx, request)
	if err != nil {
		return snapshot, err
	}

	if err := s.complete(ctx, started.SnapshotId, fill); err != nil {
		cleanUp, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanUpTimeout)
		defer cancel()
		_ = s.delete(cleanUp, started.SnapshotId) // or it becomes an orphan
		return snapshot, err
	}

	return s.awaitComplete(ctx, started.SnapshotId)
}

func (s snapshots) complete(ctx context.Context, id *string, fill filler) error {
	count, err := fill(id)
	if err != nil {
		return err
	}

	return persist(ctx, func(ctx context.Context) error {
		_, err := s.ebs.CompleteSnapshot(ctx, &ebs.CompleteSnapshotInput{SnapshotId: id, ChangedBlocksCount: &count})
		return err
	})
}

// putBlocks also sends the blocks that have only zeros. On an encrypted volume, a missing block reads as random bytes.
func (s snapshots) putBlocks(ctx context.Context, id *string, content io.ReaderAt, count int32, progress func()) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(uploaders)

	for index := int32(0); index < count && running.Err() == nil; index++ {
		group.Go(func() error {
			defer progress()
			return s.putBlock(running, id, content, index)
		})
	}

	return cmp.Or(group.Wait(), ctx.Err())
}

func (s snapshots) putBlock(ctx context.Context, id *string, content io.ReaderAt, index int32) error {
	block := make([]byte, blockSize)
	if _, err := content.ReadAt(block, int64(index)*blockSize); err != nil && !errors.Is(err, io.EOF) {
		return driverkit.Local(fmt.Errorf("read block %d of the disk: %w", index, err))
	}
	sum := sha256.Sum256(block)

	return persist(ctx, func(ctx context.Context) error {
		_, err := s.ebs.PutSnapshotBlock(ctx, &ebs.PutSnapshotBlockInput{
			SnapshotId: id, BlockIndex: &index, BlockData: bytes.NewReader(block), DataLength: aws.Int32(blockSize),
			Checksum: new(base64.StdEncoding.EncodeToString(sum[:])), ChecksumAlgorithm: ebstypes.ChecksumAlgorithmChecksumAlgorithmSha256,
		})
		return err
	})
}

// persist repeats a request that gets no answer for as long as EBS waits for an upload, because a failure loses all its blocks.
func persist(ctx context.Context, request func(context.Context) error) error {
	giveUp := time.Now().Add(abandonAfter * time.Minute)

	return await(ctx, func() (bool, error) {
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		defer cancel()

		err := request(attempt)
		unanswered := errors.As(err, new(*smithyhttp.RequestSendError)) || errors.Is(err, context.DeadlineExceeded)
		if unanswered && time.Now().Before(giveUp) {
			return false, nil
		}

		return true, err
	})
}
