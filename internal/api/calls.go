package api

import (
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
)

// Calls is the service that waits for nodes to connect; see wire.PathCall.
type Calls interface {
	// Pending returns the calls that a node's link must announce.
	Pending(nodeID string) []wire.Call
	Awaits(nodeID, callID string) bool
	// Answer takes over the connection.
	Answer(nodeID, callID string, conn io.ReadWriteCloser)
}

// answerCall hands a node's connection to the request that has called the node.
func (a agents) answerCall(w http.ResponseWriter, r *http.Request) {
	node, id := nodeOf(r), r.PathValue("id")
	err := checkUpgrade(r, wire.CallProtocol)
	if err == nil && !a.s.Calls.Awaits(node, id) {
		err = model.Errorf(model.CodeNotFound, "this server does not wait for call %q of node %s", model.Clip(id), node)
	}
	if err != nil {
		a.s.refuse(w, r, err)
		return
	}
	if conn, err := upgrade(w, wire.CallProtocol); err == nil {
		a.s.Calls.Answer(node, id, conn)
	}
}

func checkUpgrade(r *http.Request, protocol string) error {
	if r.ProtoMajor != 1 || !strings.EqualFold(r.Header.Get("Upgrade"), protocol) {
		return model.Errorf(model.CodeInvalidEntity, "the request needs HTTP/1.1 and the header Upgrade: %s", protocol)
	}
	return nil
}

// upgrade answers a node's request, and returns its connection.
func upgrade(w http.ResponseWriter, protocol string) (net.Conn, error) {
	w.Header().Set("Connection", "Upgrade")
	w.Header().Set("Upgrade", protocol)
	w.WriteHeader(http.StatusSwitchingProtocols)
	conn, _, err := http.NewResponseController(w).Hijack()
	return conn, err
}
