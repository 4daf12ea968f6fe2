package imagefile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// filter passes data through a shell script, which runs in an empty directory.
func filter(t testing.TB, script string, data []byte) []byte {
	t.Helper()
	var messages bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Stdin, cmd.Stderr = t.TempDir(), bytes.NewReader(data), &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, &messages)
	}
	return out
}

// convert returns a raw disk as qemu-img writes it with these options.
func convert(t testing.TB, options string, raw []byte) []byte {
	t.Helper()
	return filter(t, "cat >raw; qemu-img convert -f raw "+options+" raw out; cat out", raw)
}

// partitioned returns a raw disk with one partition, whose second half has random data.
func partitioned(size int) []byte {
	disk := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(disk[size/2:])
	disk[450] = 0x83
	binary.LittleEndian.PutUint32(disk[454:], 1)
	binary.LittleEndian.PutUint32(disk[458:], uint32(size/sectorSize-1))
	copy(disk[510:], bootSignature)
	return disk
}

// withGPT returns a raw disk whose only partition is in a GPT.
func withGPT(size int) []byte {
	disk := partitioned(size)
	disk[450] = 0xee
	copy(disk[512:], "EFI PART")
	disk[512+72], disk[512+80], disk[512+84], disk[1024] = 2, 128, 128, 1
	binary.LittleEndian.PutUint64(disk[1024+40:], uint64(size/sectorSize-34))
	return disk
}

// isoImage returns a disc that has only its primary descriptor.
func isoImage(blocks int) []byte {
	disc := make([]byte, blocks*discBlock)
	copy(disc[510:], bootSignature) // as on discs that also boot from a USB stick
	copy(disc[discDescriptors:], "\x01CD001")
	binary.LittleEndian.PutUint32(disc[discDescriptors+80:], uint32(blocks))
	binary.LittleEndian.PutUint16(disc[discDescriptors+128:], discBlock)
	return disc
}

// savePayload uploads a file, copies it to another store, and returns its payload there.
func savePayload(t *testing.T, file []byte, format archive.Format) []byte {
	t.Helper()
	from, to := open(t, t.TempDir()), open(t, t.TempDir())
	f, err := from.Save(t.Context(), "id", bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	if want, _ := archive.DescribeReader(bytes.NewReader(file), "", ""); f.Size != want.Size || f.SHA256 != want.SHA256 {
		t.Errorf("got %d bytes with digest %s, want the upload's %d with %s", f.Size, f.SHA256, want.Size, want.SHA256)
	}
	var exported bytes.Buffer
	if err := errors.Join(from.Export("id", &exported), to.Import(t.Context(), "id", f.Size, f.SHA256, &exported), to.Verify(t.Context(), "id")); err != nil {
		t.Fatal(err)
	}
	payload, err := to.OpenPayload("id", format)
	if err != nil {
		t.Fatal(err)
	}
	defer payload.Close()
	content, err := io.ReadAll(payload)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func wantRefusal(t *testing.T, name string, err error, want string) {
	t.Helper()
	if !errors.Is(err, model.ErrorOf(model.CodeUnsupportedImageFileType)) || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got error %v, want a refusal with %q", name, err, want)
	}
}

func TestDisksBecomeQCOW2(t *testing.T) {
	raw := partitioned(300 << 10)
	for name, script := range map[string]string{
		"raw":                "cat",
		"gzip":               "gzip",
		"gzip with padding":  "gzip; head -c 4000 /dev/zero",
		"xz in blocks":       "xz -0 --block-size=100k",
		"zstd":               "zstd --long",
		"zstd in frames":     "cat >raw; head -c 1000 raw | zstd; tail -c +1001 raw | zstd",
		"sparse tar":         "cat >raw; cp --sparse=always raw disk.raw; tar -Sc disk.raw | xz -0",
		"qcow2 in xz":        "cat >raw; qemu-img convert -O qcow2 raw disk; xz -0 <disk",
		"LXD's VM in a file": "cat >raw; qemu-img convert -O qcow2 raw rootfs.img; printf '" + lxdMetadata + "' >metadata.yaml; tar -cz metadata.yaml rootfs.img",
	} {
		t.Run(name, func(t *testing.T) {
			disk := savePayload(t, filter(t, script, raw), archive.QCOW2)
			if got := filter(t, "cat >disk; qemu-img check -q disk; qemu-img convert -f qcow2 disk raw; cat raw", disk); !bytes.Equal(got, raw) {
				t.Errorf("got a disk of %d bytes that differs from the %d uploaded ones", len(got), len(raw))
			}
		})
	}
}

// TestWriteQCOW2 lets QEMU judge disks of random sizes and contents. The first has several tables.
func TestWriteQCOW2(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, size := range []int64{1<<30 + 512, 512 << 20, 512, clusterSize, 1 + random.Int64N(4<<20), 1 + random.Int64N(4<<20)} {
		dir := t.TempDir()
		raw, err1 := os.Create(filepath.Join(dir, "raw"))
		disk, err2 := os.Create(filepath.Join(dir, "disk"))
		err := errors.Join(err1, err2, raw.Truncate(size))
		for _, at := range []int64{size - 1, random.Int64N(size), random.Int64N(size)} {
			_, failed := raw.WriteAt([]byte{1}, at)
			err = errors.Join(err, failed)
		}
		got, failed := writeQCOW2(disk, raw)
		if err := errors.Join(err, failed, raw.Close(), disk.Close(), checkFile(t.Context(), disk.Name(), archive.QCOW2, false)); err != nil || got != size {
			t.Fatalf("got %d bytes, %v, want %d", got, err, size)
		}
		filter(t, fmt.Sprintf(`cd %q; qemu-img check disk >&2; qemu-img compare -F raw disk raw >&2; test $(wc -c <disk) -lt 1000000
			qemu-img resize disk +2G; qemu-io -c 'write 1G 1M' disk; qemu-img check disk >&2`, dir), nil)
	}
}

func TestOtherImagesAreUnpacked(t *testing.T) {
	ova := tarOf(t, "vm.ovf", descriptorWith(""), "disk.vmdk", streamedDisk)
	escaped := tarOf(t, "./", "", "./._My VM.OVF", "x", "./My VM.OVF", strings.Replace(descriptorWith(""), "disk", "My%20VM", 1), "./My VM.vmdk", streamedDisk)
	spaced := tarOf(t, "My VM.ovf", strings.Replace(descriptorWith(""), "disk", "My%20VM", 1), "My VM.vmdk", streamedDisk)
	dotted := filter(t, "gzip", tarOf(t, "./", "", "./rootfs/", "", "./metadata.yaml", lxdMetadata))
	late := filter(t, "zstd", tarOf(t, append(slices.Repeat([]string{"rootfs/disk.vmdk", "x"}, 200), "metadata.yaml", lxdMetadata)...))
	lateGzip := filter(t, "zstd -d | gzip", late)
	for name, tt := range map[string]struct {
		file, want []byte
		format     archive.Format
	}{
		"node image":        {filter(t, "zstd", archivetest.Kubernetes(t, []byte("root"))), []byte("root"), archive.LXDSquashfs},
		"OVA":               {filter(t, "gzip", ova), ova, archive.OVA},
		"VMDK":              {filter(t, "xz", []byte(streamedDisk)), []byte(streamedDisk), archive.VMDK},
		"OVA with escapes":  {escaped, escaped, archive.OVA},
		"OVA with a space":  {spaced, spaced, archive.OVA},
		"LXD with dots":     {dotted, dotted, archive.LXDUnified},
		"LXD metadata last": {late, late, archive.LXDUnified},
		"LXD last, in gzip": {lateGzip, lateGzip, archive.LXDUnified},
		"LXD uncompressed":  {lxdImage(t), lxdImage(t), archive.LXDUnified},
	} {
		t.Run(name, func(t *testing.T) {
			if got := savePayload(t, tt.file, tt.format); !bytes.Equal(got, tt.want) {
				t.Errorf("got a payload of %d bytes, want other %d", len(got), len(tt.want))
			}
		})
	}
}

func TestIncompleteImagesAreRefused(t *testing.T) {
	raw := partitioned(300 << 10)
	vmdk := convert(t, "-O vmdk -o subformat=streamOptimized", raw)
	withFooter := []byte(streamedDisk + strings.Repeat("x", 9*sectorSize) + streamedDisk[:sectorSize] + string(zeros[:sectorSize]))
	copy(withFooter[56:], bytes.Repeat([]byte{0xff}, 8))
	container := tarOf(t, "metadata.yaml", lxdMetadata, "rootfs/a", string(raw), "rootfs/b", "")
	// slack is the length of the end that holds no data.
	for name, tt := range map[string]struct {
		file  []byte
		slack int
	}{
		"raw":               {raw, 0},
		"raw with a GPT":    {withGPT(300 << 10), 33 * sectorSize},
		"qcow2":             {convert(t, "-O qcow2", raw), clusterSize},
		"qcow2 version 2":   {convert(t, "-O qcow2 -o compat=0.10,cluster_size=512", raw), 0},
		"qcow2 compressed":  {convert(t, "-O qcow2 -c", raw), clusterSize},
		"qcow2 subclusters": {convert(t, "-O qcow2 -o extended_l2=on", raw), clusterSize},
		"VMDK":              {vmdk, clusterSize},
		"VMDK with footer":  {withFooter, sectorSize},
		"OVA":               {tarOf(t, "vm.ovf", descriptorWith(""), "disk.vmdk", string(vmdk)), 2 * sectorSize},
		"tar":               {container, 2*sectorSize - 1},
		"gzip":              {filter(t, "gzip", container), 0},
		"xz":                {filter(t, "xz -0", container), 0},
		"zstd":              {filter(t, "zstd", raw), 0},
	} {
		dir := t.TempDir()
		s, random := open(t, dir), rand.New(rand.NewPCG(3, 4))
		last := len(tt.file) - tt.slack - 1
		for _, size := range []int{last, last &^ (sectorSize - 1), 2048, 2048 + random.IntN(last-2048), 2048 + random.IntN(last-2048)} {
			_, err := s.Save(t.Context(), "cut", bytes.NewReader(tt.file[:size]))
			wantRefusal(t, fmt.Sprintf("%s, %d of %d bytes", name, size, len(tt.file)), err, "incomplete")
			_, err = s.Save(t.Context(), "cut", io.MultiReader(bytes.NewReader(tt.file[:size]), iotest.ErrReader(io.ErrUnexpectedEOF)))
			if !errors.Is(err, model.ErrorOf(model.CodeImageUploadError)) {
				t.Errorf("%s, interrupted after %d bytes: got %v, want %s", name, size, err, model.CodeImageUploadError)
			}
		}
		if left, _ := os.ReadDir(dir); len(left) != 0 {
			t.Errorf("%s: got files %v, want none", name, left)
		}
		if _, err := s.Save(t.Context(), "whole", bytes.NewReader(tt.file)); err != nil {
			t.Errorf("%s: got %v for the whole file, want no error", name, err)
		}
	}
}

func TestRefusalsNameTheCause(t *testing.T) {
	raw := partitioned(4096)
	damaged := filter(t, "gzip", raw)
	damaged[len(damaged)-6] ^= 1 // in the checksum
	node := func(file []byte) []byte {
		return archivetest.KubernetesIn(t, archivetest.Version, archive.LXDUnified, file)
	}
	vmdk := convert(t, "-O vmdk -o subformat=streamOptimized", partitioned(300<<10))
	s := open(t, t.TempDir())
	for want, file := range map[string][]byte{
		"no root file system":             filter(t, "xz", tarOf(t, "metadata.yaml", lxdMetadata)),
		"architecture and creation_date":  tarOf(t, "metadata.yaml", "architecture: x86_64", "rootfs/", ""),
		"neither a disk nor":              filter(t, "zstd", tarOf(t, "etc/hostname", "box")),
		"several disks":                   tarOf(t, "a.raw", string(raw), "b.raw", string(raw)),
		"without a partition table":       filter(t, "xz", make([]byte, 4096)),
		"compressed twice":                filter(t, "xz | gzip", raw),
		"gzip stream is damaged":          damaged,
		"zstd stream needs more than":     filter(t, "zstd --long=28", raw),
		"xz stream needs more than":       []byte("\xfd7zXZ\x00\x00\x01\x69\x22\xde\x36\x02\x00\x21\x01\x20\x00\x00\x00\x09\x88\xa5\x76"),
		"attach-iso":                      isoImage(20),
		"a VirtualBox disk":               convert(t, "-O vdi", raw),
		"the VMDK is incomplete":          tarOf(t, "vm.ovf", descriptorWith(""), "disk.vmdk", string(vmdk[:len(vmdk)/2])),
		"contains a compressed qcow2":     node(filter(t, "xz", archivetest.QCOW2())),
		"does not contain the Pleiad age": node(filter(t, "xz", lxdImage(t))),
	} {
		_, err := s.Save(t.Context(), "bad", bytes.NewReader(file))
		wantRefusal(t, "upload", err, want)
	}
	withAgent := tarOf(t, "metadata.yaml", lxdMetadata, "rootfs/etc/systemd/system/"+agentUnit, "")
	if _, err := s.Save(t.Context(), "node", bytes.NewReader(node(withAgent))); err != nil {
		t.Errorf("got %v for a container with the agent, want no error", err)
	}
	_, err := decompress(t.Context(), bytes.NewReader(filter(t, "zstd", raw)), 4095)
	wantRefusal(t, "too large", err, "limit")
}

func TestUnpackingLeavesRoom(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); errors.Is(err, syscall.EPERM) {
		t.Skip("not allowed to mount a small disk")
	} else if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Unmount(dir, 0) }()
	disk := filter(t, "(cat; yes | head -c 40M) | zstd", partitioned(4096))
	if _, err := open(t, dir).Save(t.Context(), "big", bytes.NewReader(disk)); !errors.Is(err, model.ErrorOf(model.CodeStorageFull)) {
		t.Errorf("got %v, want %s", err, model.CodeStorageFull)
	}
}

func TestOpenDisc(t *testing.T) {
	whole := isoImage(100)
	for name, tt := range map[string]struct {
		file    []byte
		refusal string
	}{
		"plain":         {whole, ""},
		"gzip":          {filter(t, "gzip", whole), ""},
		"xz":            {filter(t, "xz", whole), ""},
		"cut":           {whole[:len(whole)-1], "the ISO image is incomplete"},
		"cut, then xz":  {filter(t, "xz", whole[:40000]), "the ISO image is incomplete"},
		"gzip, cut":     {filter(t, "gzip | head -c -4", whole), "the gzip stream is incomplete"},
		"a disk":        {partitioned(300 << 10), "not an ISO image"},
		"a disk in xz":  {filter(t, "xz", partitioned(4096)), "not an ISO image"},
		"an error page": {[]byte("<html>Not found</html>"), "not an ISO image"},
	} {
		var got []byte
		disc, err := OpenDisc(t.Context(), bytes.NewReader(tt.file))
		if err == nil {
			got, err = io.ReadAll(disc)
			disc.Close()
		}
		if tt.refusal != "" {
			wantRefusal(t, name, err, tt.refusal)
		} else if err != nil || !bytes.Equal(got, whole) {
			t.Errorf("%s: got %d bytes, %v, want the %d of the disc", name, len(got), err, len(whole))
		}
	}
}

func TestNameOf(t *testing.T) {
	for file, want := range map[string]string{
		"debian-12.qcow2.xz": "debian-12.qcow2.xz", "cloud (1).img": "cloud-1.img", "Büro VM.ova": "Buro-VM.ova",
		"_x": "x", "鏡像": "image", strings.Repeat("a", 70): strings.Repeat("a", 63),
	} {
		if got := NameOf(file); got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}
