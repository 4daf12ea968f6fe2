package imagefile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

func storageError(action string, err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return model.Errorf(model.CodeStorageFull, "cannot %s: the server's disk is full", action).
			WithAction("free space in the server's data directory")
	}
	return fmt.Errorf("%s: %w", action, err)
}

// uploadError converts errors of the uploaded file, the connection and the disk to
// *model.Error.
func uploadError(err error) error {
	var known *model.Error
	switch {
	case errors.As(err, &known):
		return known
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return storageError("receive the image", err)
	case errors.Is(err, archive.ErrNotImage), errors.Is(err, archive.ErrUnsupported):
		return model.Errorf(model.CodeUnsupportedImageFileType, "%v", err).
			WithAction(useImage)
	case errors.Is(err, archive.ErrTruncated), errors.Is(err, archive.ErrChecksum), errors.Is(err, archive.ErrInvalid):
		return model.Errorf(model.CodeImageUploadError, "%v", err).
			WithAction("upload the file again; if that fails too, build it again")
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return model.Errorf(model.CodeImageUploadError, "the upload was interrupted").WithAction("upload the file again")
	default:
		return err
	}
}
