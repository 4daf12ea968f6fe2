// Command tinyinit is the only program in the image that driver tests boot, and runs as the
// container's first process. It prints to the console its user data, GREETING from its
// environment, and how many earlier boots each disk in /mnt has seen. It uses the address
// that DHCP offers, and exits when the hypervisor requests a shutdown.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

func main() {
	powerOff := make(chan os.Signal, 1)
	// LXC sends SIGRTMIN+3 to a first process that handles it, such as systemd. Go programs handle all signals.
	const sigrtmin3 = syscall.Signal(37)
	signal.Notify(powerOff, syscall.SIGPWR, sigrtmin3)
	hostname, _ := os.Hostname()
	fmt.Println("tinyinit: up as", hostname)
	if data, err := userData(); err != nil {
		fmt.Println("tinyinit: no user data:", err)
	} else {
		fmt.Printf("tinyinit: user data %q\n", data)
	}
	if greeting := os.Getenv("GREETING"); greeting != "" {
		fmt.Println("tinyinit: GREETING", greeting)
	}
	disks, _ := filepath.Glob("/mnt/*")
	for _, dir := range disks {
		n, err := visit(filepath.Join(dir, "visits"))
		fmt.Println("tinyinit: disk", dir, "seen", n, "times before", err)
	}
	if addr, err := configure("eth0"); err != nil {
		fmt.Println("tinyinit: no address:", err)
	} else {
		fmt.Println("tinyinit: address", addr)
	}
	<-powerOff
	fmt.Println("tinyinit: powering off")
}

// visit appends a byte to a file, and returns how many bytes it had before.
func visit(name string) (before int, err error) {
	b, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	return len(b), os.WriteFile(name, append(b, '.'), 0o600)
}

// userData reads the user data like the node agent, from the socket that LXD provides in the container.
func userData() ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	client := http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		var d net.Dialer
		conn, err := d.DialContext(ctx, "unix", "/dev/lxd/sock")
		if err != nil {
			return d.DialContext(ctx, "unix", "/dev/incus/sock")
		}
		return conn, nil
	}}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://guest/1.0/config/cloud-init.user-data", nil)
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("status %s", resp.Status)
	}
	return io.ReadAll(resp.Body)
}
