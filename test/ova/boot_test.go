package ova

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
)

const (
	mac = "00:50:56:00:00:05"
	// controller is the only address that QEMU lets the guest reach.
	controller  = "100.64.226.9:9443"
	diskSize    = 10 << 30
	bootTimeout = 15 * time.Minute
)

// TestBoot boots the OVA's disk until the agent calls its controller. QEMU has no guestinfo, so
// the user data comes from a seed.
func TestBoot(t *testing.T) {
	dir := prepareDisks(t)
	for firmware, hardware := range map[string]string{
		"BIOS": "-device pvscsi",
		"UEFI": "-device virtio-scsi -bios /usr/share/ovmf/OVMF.fd", // Debian's OVMF has no driver for pvscsi
	} {
		t.Run(firmware, func(t *testing.T) {
			run(t, dir, "qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", "base.raw", "root.qcow2", fmt.Sprint(diskSize))
			boot(t, dir, hardware)
			if got, want := rootSize(t, dir), int64(diskSize-64<<20); got < want {
				t.Errorf("got a root file system of %d bytes, want at least %d", got, want)
			}
		})
	}
}

// prepareDisks returns a directory with the disk base.raw and a seed.
func prepareDisks(t *testing.T) string {
	if testing.Short() {
		t.Skip("emulates machines")
	}
	dir := unpack(t)
	userData, err := bootstrap.UserData(bootstrap.Bootstrap{
		NodeID: "n1", Hostname: "n1", Token: "token", ControllerURLs: []string{"https://" + controller}, CAFingerprint: strings.Repeat("0f", 32),
		Network: []model.VMNetwork{{MACAddress: mac, IPAddress: "100.64.226.5", Prefix: 24}},
	})
	check(t, err)
	check(t, os.WriteFile(filepath.Join(dir, "user-data"), userData, 0o600))
	run(t, dir, "mkfs.fat", "-C", "-n", "CIDATA", "seed.img", "1024")
	run(t, dir, "mcopy", "-i", "seed.img", "user-data", "::")
	run(t, dir, "qemu-img", "convert", "-f", "vmdk", "-O", "raw", diskFile, "base.raw")
	return dir
}

// boot runs the VM until its agent connects, and then shuts it down with the power button.
func boot(t *testing.T, dir, hardware string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), bootTimeout)
	defer cancel()
	qemu := exec.CommandContext(ctx, "qemu-system-x86_64", strings.Fields(hardware+`
		-machine q35 -accel tcg -m 768 -display none -no-reboot -monitor stdio -serial file:console
		-drive if=none,id=root,file=root.qcow2 -device scsi-hd,drive=root,bootindex=0
		-drive if=ide,format=raw,file=seed.img
		-device vmxnet3,netdev=net,romfile=,mac=`+mac+`
		-netdev user,id=net,restrict=on,net=100.64.226.0/24,guestfwd=tcp:`+controller+`-tcp:`+l.Addr().String())...)
	qemu.Dir, qemu.Stderr = dir, t.Output()
	monitor, err := qemu.StdinPipe()
	check(t, err)
	check(t, qemu.Start())
	exited := make(chan struct{})
	var exit error
	go func() {
		defer close(exited)
		exit = qemu.Wait()
		l.Close()
	}()
	defer func() {
		cancel()
		<-exited
		if console, _ := os.ReadFile(filepath.Join(dir, "console")); t.Failed() {
			t.Logf("console:\n%s", console)
		}
	}()

	// QEMU connects when it starts, and forwards what the guest sends later.
	conn, err := l.Accept()
	check(t, err)
	defer conn.Close()
	const tlsHandshake = 22
	first := make([]byte, 1)
	if _, err := conn.Read(first); err != nil || first[0] != tlsHandshake {
		t.Fatalf("got %v, error %v; want the agent's TLS handshake", first, err)
	}
	// The agent starts before the service that watches the button.
	for again := time.Tick(2 * time.Second); ; {
		select {
		case <-again:
			fmt.Fprintln(monitor, "system_powerdown")
		case <-exited:
			check(t, exit)
			return
		}
	}
}

// rootSize returns the size of the ext4 file system in the third partition.
func rootSize(t *testing.T, dir string) int64 {
	run(t, dir, "qemu-img", "dd", "if=root.qcow2", "of=head.raw", "bs=1M", "count=64")
	head, err := os.ReadFile(filepath.Join(dir, "head.raw"))
	check(t, err)
	partition := head[2*512+2*128:]
	superblock := head[binary.LittleEndian.Uint64(partition[32:])*512+1024:]
	return int64(binary.LittleEndian.Uint32(superblock[4:])) * 1024 << binary.LittleEndian.Uint32(superblock[24:])
}
