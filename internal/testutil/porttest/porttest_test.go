package porttest

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

func TestReservedPortsAreNotHandedOut(t *testing.T) {
	reserved := map[string]bool{}
	for range 500 {
		address := Loopback(t)
		listen(t, address) // a server that starts and stops does not end the reservation
		if reserved[address] {
			t.Fatalf("got %s twice", address)
		}
		reserved[address] = true
		if other := listen(t, "127.0.0.1:0"); reserved[other] {
			t.Fatalf("another listener got %s, want a port that is not reserved", other)
		}
	}
}

func TestReservedPortRefusesConnections(t *testing.T) {
	if _, err := net.Dial("tcp", Loopback(t)); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("got error %v, want a refused connection", err)
	}
}

func listen(t *testing.T, address string) string {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}
