package backupfiles

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A backup of sharded data has a part from each node, and each part has a file and a key of its own. Readers get
// the parts one after another, as one stream. Without a bucket, nodes can upload to different replicas. The replica
// that receives the last part collects the others, so a replica has either all of a complete backup or none of it.

// partFile returns the name and the key of a part's file.
func partFile(b *model.ClusterBackup, part int, key []byte) (name string, _ []byte, _ error) {
	if part == 0 {
		return Folder(b) + "/data", key, nil
	}

	base := "part-" + strconv.Itoa(part)
	derived, err := hkdf.Expand(sha256.New, key, base, len(key))
	return Folder(b) + "/" + base, derived, err
}

// partID returns the id by which a replica asks another for one part of a running backup.
func partID(id string, part int) string { return id + partSeparator + strconv.Itoa(part) }

const partSeparator = ".part-"

// ExportToReplica writes a complete backup, or a received part of a running one, for another replica.
func (f *Files) ExportToReplica(ctx context.Context, id string, w io.Writer) error {
	id, number, isPart := strings.Cut(id, partSeparator)
	if !isPart {
		return f.Export(ctx, id, w)
	}

	b, err := store.Lookup(f.Store, store.ClusterBackups, id, model.CodeBackupNotFound)
	if err != nil {
		return err
	}

	part, err := strconv.Atoi(number)
	if err != nil || part < 0 || part >= len(b.Parts) {
		return model.Errorf(model.CodeBackupNotFound, "backup %s has no part %q", b.Name, model.Clip(number))
	}
	return f.readPart(ctx, b, part, w)
}

// Collect fetches the parts that other replicas have received.
func (f *Files) Collect(ctx context.Context, b *model.ClusterBackup) error {
	for part, p := range b.Parts {
		if b.BucketID != "" || p.ReceivedBy == f.Replica {
			continue
		}

		err := f.download(ctx, p.ReceivedBy, partID(b.ID, part), p.Size, func(ctx context.Context, body io.Reader) error {
			return f.Write(ctx, b, part, p.Size, Exactly(p.Size, body))
		})
		if err != nil {
			return errors.Join(model.Errorf(model.CodeConcurrentTask, "another server has a part of backup %s, and does not send it", b.Name),
				fmt.Errorf("from replica %s: %w", p.ReceivedBy, err))
		}
	}
	return nil
}
