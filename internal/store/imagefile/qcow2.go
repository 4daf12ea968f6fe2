package imagefile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// The start of a qcow2 file.
const (
	QCOW2Magic      = "QFI\xfb"
	QCOW2HeaderSize = 104
)

// QCOW2Size returns the virtual size of a self-contained qcow2 file. A file that refers to
// others would let its uploader read any file of the host.
func QCOW2Size(header []byte) (int64, error) {
	if len(header) < QCOW2HeaderSize || !bytes.HasPrefix(header, []byte(QCOW2Magic)) {
		return 0, errors.New("it has no valid header")
	}
	const externalData = 1 << 2
	var (
		version    = binary.BigEndian.Uint32(header[4:])
		backing    = binary.BigEndian.Uint64(header[8:])
		size       = int64(binary.BigEndian.Uint64(header[24:]))
		encryption = binary.BigEndian.Uint32(header[32:])
		features   = binary.BigEndian.Uint64(header[72:])
	)
	switch {
	case version != 2 && version != 3:
		return 0, fmt.Errorf("it has no valid header: version %d is unknown", version)
	case backing != 0:
		return 0, errors.New("it has a backing file")
	case version == 3 && features&externalData != 0:
		return 0, errors.New("it has an external data file")
	case encryption != 0:
		return 0, errors.New("it is encrypted")
	case size < 0:
		return 0, errors.New("its size is invalid")
	}
	return size, nil
}
