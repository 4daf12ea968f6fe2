// Package porttest reserves TCP ports for servers that must know their address before they start.
//
// A port that is merely free can be handed out twice, or become the source port of a connection
// while its server restarts. A socket that is bound but does not listen prevents both. Servers can
// still listen on its port if they set SO_REUSEADDR, as all Go programs do.
package porttest

import (
	"fmt"
	"net/netip"
	"syscall"
	"testing"
)

// Reserve returns an IPv4 address with a port, which stays reserved until the process exits.
func Reserve(ip string) (string, error) {
	addr := netip.MustParseAddr(ip)
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return "", fmt.Errorf("reserve a port on %s: %w", ip, err)
	}
	port, err := bind(fd, addr)
	if err != nil {
		_ = syscall.Close(fd)
		return "", fmt.Errorf("reserve a port on %s: %w", ip, err)
	}
	return fmt.Sprintf("%s:%d", ip, port), nil
}

func bind(fd int, addr netip.Addr) (port int, _ error) {
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: addr.As4()}); err != nil {
		return 0, err
	}
	bound, err := syscall.Getsockname(fd)
	if err != nil {
		return 0, err
	}
	return bound.(*syscall.SockaddrInet4).Port, syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
}

// On is like Reserve, but fails the test on an error.
func On(t testing.TB, ip string) string {
	t.Helper()
	address, err := Reserve(ip)
	if err != nil {
		t.Fatal(err)
	}
	return address
}

// Loopback reserves a port on 127.0.0.1.
func Loopback(t testing.TB) string {
	t.Helper()
	return On(t, "127.0.0.1")
}
