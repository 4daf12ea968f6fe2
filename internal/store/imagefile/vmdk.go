package imagefile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"slices"
)

// checkVMDKEnd checks that a stream-optimized disk with a valid header is complete. It reads only
// its tables or its end.
func checkVMDKEnd(file *io.SectionReader) error {
	header, err := readPart(file, 0, sectorSize)
	if err == nil {
		switch directory := binary.LittleEndian.Uint64(header[56:]); directory {
		case math.MaxUint64: // VMware's tools put the tables and a second header at the end
			err = checkTail(file, 64, func(sector []byte) bool { return bytes.HasPrefix(sector, []byte(vmdkMagic)) })
		case 0: // without tables, only an empty sector marks the end
			err = checkTail(file, 1, isZero)
		default: // qemu-img puts the tables first
			err = checkGrains(file, header, directory)
		}
	}
	if errors.Is(err, errBeyondEnd) {
		return incomplete("the VMDK is incomplete")
	}
	return err
}

// checkTail looks for a sector among the last ones, apart from the header.
func checkTail(file *io.SectionReader, count uint64, wanted func(sector []byte) bool) error {
	sectors := uint64(file.Size()) / sectorSize
	count = min(count, sectors-1)
	tail, err := readPart(file, (sectors-count)*sectorSize, count*sectorSize)
	if err != nil {
		return err
	}
	for sector := range slices.Chunk(tail, sectorSize) {
		if wanted(sector) {
			return nil
		}
	}
	return errBeyondEnd
}

// checkGrains checks that the file has the last grain that its tables list.
func checkGrains(file *io.SectionReader, header []byte, directory uint64) error {
	le := binary.LittleEndian
	capacity, grain, perTable := le.Uint64(header[12:]), le.Uint64(header[20:]), uint64(le.Uint32(header[44:]))
	if grain == 0 || grain > math.MaxUint16 || perTable == 0 {
		return incomplete("the header of the VMDK is damaged")
	}
	tables, err := readPart(file, directory*sectorSize, 4*min(wholeParts(capacity, grain*perTable), maxTable))
	if err != nil {
		return err
	}
	var last, read uint64
	for entry := range slices.Chunk(tables, 4) {
		if le.Uint32(entry) == 0 {
			continue
		}
		table, err := readPart(file, uint64(le.Uint32(entry))*sectorSize, 4*perTable)
		if err != nil {
			return err
		}
		if read += max(4*perTable, sectorSize); read > uint64(file.Size()) { // it repeats a table
			return errBeyondEnd
		}
		for entry := range slices.Chunk(table, 4) {
			last = max(last, uint64(le.Uint32(entry)))
		}
	}
	if last <= 1 { // 1 stands for a grain of zeros
		return nil
	}
	const markerSize = 12 // the position of a grain, and its size
	marker, err := readPart(file, last*sectorSize, markerSize)
	if err == nil && !hasPart(file, last*sectorSize, markerSize+uint64(le.Uint32(marker[8:]))) {
		return errBeyondEnd
	}
	return err
}
