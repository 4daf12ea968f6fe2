package csi

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// blankSize is how much of a disk must be zeros. It includes ext4's first spare superblock.
const blankSize = 160 << 20

// uncorrected is the bit in fsck's exit status for errors that remain.
const uncorrected = 4

// mountDisk formats a blank disk, and mounts it. FormatAndMount alone would also format a disk that
// it cannot read, or whose superblock is damaged.
func (n *node) mountDisk(ctx context.Context, device, target string, options []string) error {
	switch blank, err := isBlank(device); {
	case err != nil:
		return err
	case blank:
		return n.mounter.FormatAndMount(device, target, fileSystem, options)
	}
	if !slices.Contains(options, "ro") {
		out, err := exec.CommandContext(context.WithoutCancel(ctx), "fsck", "-a", device).CombinedOutput() // half a repair is worse than none
		if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode()&uncorrected != 0 {
			return status.Errorf(codes.DataLoss, "the file system on %s needs a repair with e2fsck: %s", device, out)
		}
	}
	if err := n.mounter.Mount(device, target, fileSystem, options); err != nil {
		return status.Errorf(codes.Internal, "%s is not blank, so it was not formatted: %v", device, err)
	}
	return nil
}

func isBlank(device string) (_ bool, err error) {
	f, err := os.Open(device)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	block := make([]byte, 1<<20)
	for read := 0; read < blankSize; {
		n, err := f.Read(block)
		if errors.Is(err, io.EOF) && read > 0 {
			break
		}
		if err != nil || bytes.Count(block[:n], []byte{0}) != n {
			return false, err
		}
		read += n
	}
	return true, nil
}
