package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// maxWait is the maximum duration of a long poll.
const maxWait = time.Minute

// Nodes serves the agents inside nodes. The node ids come from client certificates.
type Nodes interface {
	// Register checks a one-time token. It returns the certificate of the node and the
	// CAs that the node trusts, as PEM.
	Register(ctx context.Context, token string, csrPEM []byte) (certificatePEM, caPEM []byte, err error)
	// Readmit is like Register, for a node whose certificate has expired.
	Readmit(ctx context.Context, expiredPEM, csrPEM []byte) (certificatePEM, caPEM []byte, err error)
	// Renew returns the next certificate of a node.
	Renew(ctx context.Context, nodeID string, csrPEM []byte) (certificatePEM, caPEM []byte, err error)
	// Plan waits until the plan of a node has another hash, and returns it. If that takes
	// longer than wait, it returns nil.
	Plan(ctx context.Context, nodeID, hash string, wait time.Duration) (*plan.Plan, error)
	// PlanHash returns the hash of a node's plan, or "" if it has none.
	PlanHash(nodeID string) (string, error)
	// FollowPlan calls changed, which must not block, whenever PlanHash may have another result.
	FollowPlan(nodeID string, changed func()) (stop func())
	Report(ctx context.Context, nodeID string, report plan.Report) error
	Heartbeat(ctx context.Context, nodeID string) error
	// ControllerURLs lists the servers that the node can use, the preferred one first.
	ControllerURLs(nodeID string) []string
}

// agents holds the handlers of requests from nodes.
type agents struct{ s *server }

// agentRoutes serve the agents. They ignore unknown fields, because the agent in a node
// image can be newer than its controller.
func agentRoutes(s *server) {
	a := agents{s}
	s.handle("POST "+wire.PathRegister, route{maxBody: wire.MaxRequest}, a.register)
	s.handle("POST "+wire.PathRenew, route{maxBody: wire.MaxRequest}, a.renew)
	s.handle("GET "+wire.PathPlan, route{stream: true, quiet: true}, a.plan)
	s.handle("GET "+wire.PathLink, route{stream: true, quiet: true}, a.link)
	s.handle("GET "+wire.PathCall+"{id}", route{stream: true, quiet: true}, a.answerCall)
	s.handle("POST "+wire.PathReport, route{maxBody: wire.MaxReport, quiet: true}, a.report)
	s.handle("POST "+wire.PathHeartbeat, route{maxBody: wire.MaxRequest, quiet: true}, a.heartbeat)
}

// decodeNode decodes a body that is known to be valid JSON.
func decodeNode(r *http.Request, v any) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	if err := unmarshal(body, v); err != nil {
		return model.Errorf(model.CodeInvalidEntity, "the body %v", err)
	}
	return nil
}

// sameNode refuses a body that names a different node than the client certificate does.
func sameNode(r *http.Request, claimed string) error {
	if id := nodeOf(r); claimed != id {
		return model.Errorf(model.CodeAccessForbidden, "node %s may not send requests for node %q", id, model.Clip(claimed))
	}
	return nil
}

func (a agents) register(w http.ResponseWriter, r *http.Request) {
	var in wire.RegisterRequest
	err := decodeNode(r, &in)
	if err == nil && (in.Token == "" || in.CSR == "") {
		err = model.Errorf(model.CodeInvalidEntity, "token and csr must be given")
	}
	var certificate, ca []byte
	switch {
	case err != nil:
	case in.Certificate != "":
		certificate, ca, err = a.s.Nodes.Readmit(r.Context(), []byte(in.Certificate), []byte(in.CSR))
	default:
		certificate, ca, err = a.s.Nodes.Register(r.Context(), in.Token, []byte(in.CSR))
	}
	if err != nil && model.AsError(err).Code.Status() < http.StatusInternalServerError {
		err = a.s.limits.failRegistration(noteOf(r.Context()), err)
	}
	a.answer(w, r, wire.Credentials{Certificate: string(certificate), CA: string(ca)}, err)
}

func (a agents) renew(w http.ResponseWriter, r *http.Request) {
	var in wire.RenewRequest
	err := decodeNode(r, &in)
	if err == nil && in.CSR == "" {
		err = model.Errorf(model.CodeInvalidEntity, "csr must be given")
	}
	var certificate, ca []byte
	if err == nil {
		certificate, ca, err = a.s.Nodes.Renew(r.Context(), nodeOf(r), []byte(in.CSR))
	}
	a.answer(w, r, wire.Credentials{Certificate: string(certificate), CA: string(ca)}, err)
}

// plan holds the request until the node has a new plan.
func (a agents) plan(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	var wait time.Duration
	if raw := query.Get(wire.QueryWait); raw != "" {
		var err error
		if wait, err = time.ParseDuration(raw); err != nil || wait < 0 {
			a.s.refuse(w, r, model.Errorf(model.CodeInvalidQueryParams, "wait must be a duration like 30s (was %q)", model.Clip(raw)))
			return
		}
		wait = min(wait, maxWait)
	}
	ctx, cancel := context.WithTimeout(r.Context(), wait+requestTimeout)
	defer cancel()
	ctx, release := a.s.untilStopping(ctx)
	defer release()
	p, err := a.s.Nodes.Plan(ctx, nodeOf(r), query.Get(wire.QueryHash), wait)
	if err != nil && errors.Is(context.Cause(ctx), errStopping) {
		err = nil // the node retries with this or another server
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(answerTimeout))
	switch {
	case err != nil:
		a.s.refuse(w, r, err)
	case p == nil:
		w.WriteHeader(http.StatusNoContent)
	default:
		writeJSON(smallFrames{w}, http.StatusOK, p)
	}
}

// smallFrames splits large writes, because an HTTP/2 connection keeps a buffer of the size of
// its largest frame.
type smallFrames struct{ http.ResponseWriter }

func (w smallFrames) Write(p []byte) (written int, err error) {
	for piece := range slices.Chunk(p, 2<<10) {
		n, err := w.ResponseWriter.Write(piece)
		if written += n; err != nil {
			return written, err
		}
	}
	return written, nil
}

func (a agents) report(w http.ResponseWriter, r *http.Request) {
	var in plan.Report
	err := decodeNode(r, &in)
	if err == nil {
		err = sameNode(r, in.NodeID)
	}
	if err == nil {
		err = a.s.Nodes.Report(r.Context(), in.NodeID, in)
	}
	a.answer(w, r, a.s.guidance(nodeOf(r)), err)
}

func (a agents) heartbeat(w http.ResponseWriter, r *http.Request) {
	var in wire.Heartbeat
	err := decodeNode(r, &in)
	if err == nil {
		err = sameNode(r, in.NodeID)
	}
	if err == nil {
		err = a.s.Nodes.Heartbeat(r.Context(), in.NodeID)
	}
	if err == nil {
		err = a.s.Authority.Confirm(r.Context(), in.NodeID, in.CAs)
	}
	a.answer(w, r, a.s.guidance(nodeOf(r)), err)
}

func (s *server) guidance(nodeID string) wire.Answer {
	trust, _ := s.Authority.Trust() // without CAs in the answer, the node keeps its own
	return wire.Answer{HeartbeatSeconds: int(s.HeartbeatInterval.Seconds()), Controllers: s.Nodes.ControllerURLs(nodeID), CAs: trust.Fingerprints()}
}

func (a agents) answer(w http.ResponseWriter, r *http.Request, v any, err error) {
	if err != nil {
		a.s.refuse(w, r, err)
		return
	}
	writeJSON(w, http.StatusOK, v)
}
