package imagefile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
)

const (
	sectorSize    = 512
	bootSignature = "\x55\xaa"
)

// The layout of the qcow2 files that writeQCOW2 writes, which is qemu-img's default.
const (
	clusterBits   = 16
	clusterSize   = 1 << clusterBits
	refcountOrder = 4 // 16 bits
	// onlyReference marks a table entry whose cluster has a reference count of one.
	onlyReference = 1 << 63
)

// checkPartitions refuses a raw disk that ends before one of its partitions does.
func checkPartitions(head []byte, size int64) error {
	if needed := lastSector(head); needed > uint64(size/sectorSize) {
		return incomplete("the raw disk is incomplete: it has %d sectors, but its partitions need %d", size/sectorSize, needed)
	}
	return nil
}

// lastSector returns where the last partition in an MBR or a GPT ends, or 0 if there is none.
func lastSector(head []byte) (end uint64) {
	le := binary.LittleEndian
	if hasAt(head, sectorSize, "EFI PART") && len(head) >= 2*sectorSize {
		header := head[sectorSize:]
		table, count, size := le.Uint64(header[72:]), uint64(le.Uint32(header[80:])), uint64(le.Uint32(header[84:]))
		const smallest = 128
		at := min(table, headSize) * sectorSize
		for ; count > 0 && size >= smallest && at+size <= uint64(len(head)); count, at = count-1, at+size {
			if used := !isZero(head[at : at+16]); used {
				end = max(end, le.Uint64(head[at+40:])+1)
			}
		}
		return end
	}
	const protective = 0xee // covers a GPT, whatever the size of the disk
	for entry := range slices.Chunk(head[446:510], 16) {
		if entry[0]&0x7f != 0 { // boot code, not a table
			return 0
		}
		if entry[4] != 0 && entry[4] != protective {
			end = max(end, uint64(le.Uint32(entry[8:]))+uint64(le.Uint32(entry[12:])))
		}
	}
	return end
}

var zeros [clusterSize]byte

func isZero(data []byte) bool { return bytes.Equal(data, zeros[:len(data)]) }

// qcow2Writer appends clusters to a qcow2 file. The tables follow the clusters that they describe,
// so that it needs neither the size of the disk in advance nor a second pass.
type qcow2Writer struct {
	out      io.Writer
	clusters uint64 // in the file
	l1, l2   []byte
	err      error
}

// writeQCOW2 converts a raw disk, and returns its size. Empty clusters take no space.
func writeQCOW2(out interface {
	io.Writer
	io.WriterAt
}, raw io.Reader) (int64, error) {
	w := &qcow2Writer{out: out}
	w.append(zeros[:]) // for the header
	source := &countingReader{r: raw}
	cluster := make([]byte, clusterSize)
	for w.err == nil {
		n, _ := io.ReadFull(source, cluster) // the source keeps the error
		if n == 0 || source.err != nil {
			break
		}
		if w.l2 = w.addEntry(w.l2, cluster[:n]); len(w.l2) == clusterSize {
			w.endTable()
		}
	}
	if err := errors.Join(source.err, w.err); err != nil {
		return 0, err
	}
	header := w.finish(uint64(source.n+sectorSize-1) &^ (sectorSize - 1))
	if w.err != nil {
		return 0, w.err
	}
	_, err := out.WriteAt(header, 0)
	return source.n, err
}

// append writes data, padded to whole clusters, and returns its offset.
func (w *qcow2Writer) append(data []byte) uint64 {
	offset := w.clusters * clusterSize
	w.clusters += wholeParts(uint64(len(data)), clusterSize)
	for _, part := range [][]byte{data, zeros[:-len(data)&(clusterSize-1)]} {
		if w.err == nil && len(part) > 0 {
			_, w.err = w.out.Write(part)
		}
	}
	return offset
}

// addEntry writes a cluster unless it is empty, and adds its entry to a table.
func (w *qcow2Writer) addEntry(table, cluster []byte) []byte {
	var entry uint64
	if !isZero(cluster) {
		entry = w.append(cluster) | onlyReference
	}
	return binary.BigEndian.AppendUint64(table, entry)
}

func (w *qcow2Writer) endTable() { w.l1, w.l2 = w.addEntry(w.l1, w.l2), w.l2[:0] }

// finish writes the remaining tables, and returns the header.
func (w *qcow2Writer) finish(diskSize uint64) []byte {
	be := binary.BigEndian
	if len(w.l2) > 0 {
		w.endTable()
	}
	l1 := w.append(w.l1)

	// The blocks of reference counts and their table also count themselves.
	const perBlock, perTableCluster = clusterSize / 2, clusterSize / 8
	var blocks, tableClusters uint64
	for blocks*perBlock < w.clusters+blocks+tableClusters {
		blocks++
		tableClusters = wholeParts(blocks, perTableCluster)
	}
	var table []byte
	for left := w.clusters + blocks + tableClusters; left > 0; left -= min(left, perBlock) {
		table = be.AppendUint64(table, w.append(bytes.Repeat([]byte{0, 1}, int(min(left, perBlock)))))
	}

	header := make([]byte, QCOW2HeaderSize)
	copy(header, QCOW2Magic)
	be.PutUint32(header[4:], 3)
	be.PutUint32(header[20:], clusterBits)
	be.PutUint64(header[24:], diskSize)
	be.PutUint32(header[36:], uint32(len(w.l1)/8))
	be.PutUint64(header[40:], l1)
	be.PutUint64(header[48:], w.append(table))
	be.PutUint32(header[56:], uint32(tableClusters))
	be.PutUint32(header[96:], refcountOrder)
	be.PutUint32(header[100:], QCOW2HeaderSize)
	return header
}

// wholeParts divides and rounds up.
func wholeParts(total, part uint64) uint64 { return (total + part - 1) / part }
