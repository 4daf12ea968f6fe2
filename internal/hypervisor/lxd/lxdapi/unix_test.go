package lxdapi_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http/httptrace"
	"path/filepath"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

func TestUnusedUnixConnectionIsClosed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "socket")
	listener, err := new(net.ListenConfig).Listen(t.Context(), "unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client := lxdapi.Unix(path)
	defer client.Close()

	// The request ends before its connection is ready.
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan struct{})
	err = client.Get(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{ConnectStart: func(string, string) {
		cancel()
		<-ended
	}}), lxdapi.Path(), nil)
	close(ended)
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want a cancelled request", err)
	}

	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want the connection closed", err)
	}
}
