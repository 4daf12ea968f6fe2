package node

import (
	"context"
	"errors"
	"net"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/pleiad/pleiad/internal/model"
)

// answerWithLoopback gives every name the address 127.0.0.1, until the socket is closed.
func answerWithLoopback(socket net.PacketConn) {
	buffer := make([]byte, 1500)
	for {
		var m dnsmessage.Message
		n, from, err := socket.ReadFrom(buffer)
		if err != nil || m.Unpack(buffer[:n]) != nil {
			return
		}
		m.Response, m.Authoritative = true, true
		if q := m.Questions[0]; q.Type == dnsmessage.TypeA {
			m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}}}}
		}
		answer, _ := m.Pack()
		_, _ = socket.WriteTo(answer, from)
	}
}

func TestAgentOutlivesTheNodesDNS(t *testing.T) {
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { answerWithLoopback(socket) })
	t.Cleanup(func() { _ = socket.Close(); serving.Wait() })
	controller := httptest.NewServer(nil)
	defer controller.Close()

	broken := &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("broken") }}
	dial := dialWithFallback(broken, subnetResolvers([]model.VMNetwork{{DNS: []string{socket.LocalAddr().String()}}}))
	conn, err := dial(t.Context(), "tcp", strings.Replace(controller.URL, "http://127.0.0.1", "pleiad.corp.test", 1))
	if err != nil {
		t.Fatalf("got %v, want a connection to the address from the subnet's server", err)
	}
	_ = conn.Close()
}
