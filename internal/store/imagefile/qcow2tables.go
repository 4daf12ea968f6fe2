package imagefile

import (
	"encoding/binary"
	"errors"
	"io"
	"slices"
)

// errBeyondEnd means that a disk's tables refer to something that its file does not have.
var errBeyondEnd = errors.New("its tables refer to data beyond the end of the file")

// maxTable is QEMU's limit for the first level of a disk's tables, in bytes.
const maxTable = 32 << 20

// readPart reads a part of a file whose position comes from the file itself.
func readPart(file *io.SectionReader, offset, length uint64) ([]byte, error) {
	if length > maxTable || !hasPart(file, offset, length) {
		return nil, errBeyondEnd
	}
	data := make([]byte, length)
	_, err := io.ReadFull(io.NewSectionReader(file, int64(offset), int64(length)), data)
	return data, err
}

func hasPart(file *io.SectionReader, offset, length uint64) bool {
	size := uint64(file.Size())
	return length == 0 || offset <= size && length <= size-offset
}

// qcow2File has the fields of a header that locate the clusters.
type qcow2File struct {
	*io.SectionReader
	bits        uint32
	diskSize    uint64
	subclusters bool
}

// checkQCOW2Tables checks that a file with a valid header has all the clusters that its tables
// list. It reads only the tables.
func checkQCOW2Tables(file *io.SectionReader, header []byte) error {
	const corrupt, extendedL2 = 1 << 1, 1 << 4
	be := binary.BigEndian
	var features uint64
	if be.Uint32(header[4:]) == 3 {
		features = be.Uint64(header[72:])
	}
	q := qcow2File{file, be.Uint32(header[20:]), be.Uint64(header[24:]), features&extendedL2 != 0}
	switch {
	case q.bits < 9 || q.bits > 21:
		return errors.New("its cluster size is invalid")
	case features&corrupt != 0:
		return errors.New("QEMU has marked it as corrupt")
	}
	refcounts, err := readPart(file, be.Uint64(header[48:]), uint64(be.Uint32(header[56:]))<<q.bits)
	if err != nil {
		return err
	}
	for entry := range slices.Chunk(refcounts, 8) {
		if block := be.Uint64(entry); block != 0 && !hasPart(file, block, 1<<q.bits) {
			return errBeyondEnd
		}
	}
	l1, err := readPart(file, be.Uint64(header[40:]), 8*uint64(be.Uint32(header[36:])))
	if err != nil {
		return err
	}
	return q.checkTables(l1)
}

// offsetBits are the bits of a table entry that hold an offset.
const offsetBits = 1<<56 - 1<<9

func (q qcow2File) checkTables(l1 []byte) error {
	cluster, entrySize := uint64(1)<<q.bits, uint64(8)
	if q.subclusters {
		entrySize = 16
	}
	possible := uint64(q.Size()) / cluster // bounds the work for a file that repeats a table
	for i := range uint64(len(l1) / 8) {
		offset := binary.BigEndian.Uint64(l1[8*i:]) & offsetBits
		if offset == 0 {
			continue
		}
		if possible == 0 {
			return errBeyondEnd
		}
		possible--
		l2, err := readPart(q.SectionReader, offset, cluster)
		if err != nil {
			return err
		}
		for j := range cluster / entrySize {
			if !q.hasCluster(binary.BigEndian.Uint64(l2[j*entrySize:]), (i*(cluster/entrySize)+j)*cluster) {
				return errBeyondEnd
			}
		}
	}
	return nil
}

// hasCluster reports whether the file has the data of an entry for a position on the disk.
func (q qcow2File) hasCluster(entry, position uint64) bool {
	const compressed, readsAsZero = 1 << 62, 1
	switch offset := entry & offsetBits; {
	case entry&compressed != 0:
		// The entry counts the sectors after the first one, and the last need not be whole.
		shift := 62 - (q.bits - 8)
		first, more := entry&(1<<shift-1)&^(sectorSize-1), entry&(compressed-1)>>shift
		return hasPart(q.SectionReader, first, more*sectorSize+1)
	case offset == 0 || entry&readsAsZero != 0 || position >= q.diskSize:
		return true
	case q.subclusters: // only a part of the cluster may be written
		return hasPart(q.SectionReader, offset, 1)
	default:
		return hasPart(q.SectionReader, offset, min(1<<q.bits, q.diskSize-position))
	}
}
