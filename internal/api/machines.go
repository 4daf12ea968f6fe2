package api

import (
	"context"
	"net"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	machinelink "github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Machines is the service for an operator's own machines.
type Machines interface {
	CreateJoinToken(ctx context.Context, spec model.JoinTokenSpec) (model.JoinToken, error)
	DeleteMachine(ctx context.Context, id string) (*model.Task, error)
	ReleaseHost(ctx context.Context, id string) (*model.Task, error)

	// Join, Hello and Identify check the key of the machine that calls.
	Join(ctx context.Context, key string, j machinelink.Join) (machinelink.Welcome, error)
	Hello(ctx context.Context, key string, hello machinelink.Hello) (machinelink.Welcome, error)
	Identify(key string, seen model.MachineInventory) (*model.Machine, error)
	// Answer takes over the connection, and returns when it has ended.
	Answer(ctx context.Context, m *model.Machine, conn net.Conn) error
}

var machines = &noun[model.Machine]{
	description: description{tag: "machines", kind: "machine", path: "/v1/machines", notFound: model.CodeMachineNotFound},
	source:      stored(store.Machines),
	head:        func(v *model.Machine) head { return headOf(&v.Meta) },
	relate: func(ctx context.Context, from objects, v *model.Machine) error {
		v.State = model.MachinePending
		found, err := stored(store.Hosts, "identity")(from).List(ctx, Query{Index: "identity", Value: v.ID, Limit: 1})
		if len(found) > 0 {
			v.State, v.HostID = model.MachineApproved, found[0].ID
		}
		return err
	},
}

func machineRoutes(s *server) {
	list(s, machines.op("listMachines", "GET /v1/machines", "List the machines that have joined"), machines)
	get(s, machines.op("getMachine", "GET /v1/machines/{id}", "Show a machine"), machines)
	act(s, machines.op("deleteMachine", "DELETE /v1/machines/{id}", "Refuse a machine that waits for approval"), machines, s.Machines.DeleteMachine)
	act(s, hosts.op("releaseHost", "POST /v1/hosts/{id}/release", "Let all tenants use a machine on which one has been root"), hosts, s.Machines.ReleaseHost)

	o := withBody(machines.op("createJoinToken", "POST /v1/join-tokens", "Create a token with which machines join"))
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, o, func(ctx context.Context, in *withSpec[model.JoinTokenSpec]) (*answer[model.JoinToken], error) {
		token, err := s.Machines.CreateJoinToken(ctx, in.Body)
		return answered(ctx, s, token, err)
	})

	s.handle("POST "+machinelink.PathJoin, route{maxBody: machinelink.MaxRequest}, welcome(s, s.Machines.Join))
	s.handle("GET "+machinelink.PathLink, route{stream: true, quiet: true}, machineLink(s))
	s.handle("POST "+machinelink.PathHello, route{maxBody: machinelink.MaxRequest, quiet: true, whilePaused: true}, welcome(s, s.Machines.Hello))
}

// welcome serves a request of a machine. Like those of nodes, it can have fields of a later release.
func welcome[T any](s *server, serve func(context.Context, string, T) (machinelink.Welcome, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var in T
		var out machinelink.Welcome
		key, err := bearerToken(r)
		if err == nil {
			err = decodeNode(r, &in)
		}
		if err == nil {
			out, err = serve(r.Context(), key, in)
		}
		agents{s}.answer(w, r, out, limitGuesses(s, r, err))
	}
}

func machineLink(s *server) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		m, err := callingMachine(s, r)
		if err != nil {
			s.refuse(w, r, limitGuesses(s, r, err))
			return
		}
		if conn, err := upgrade(w, machinelink.Protocol); err == nil {
			ctx, release := s.untilStopping(r.Context())
			defer release()
			_ = s.Machines.Answer(ctx, m, conn) // the machine calls again
		}
	}
}

func callingMachine(s *server, r *http.Request) (*model.Machine, error) {
	key, err := bearerToken(r)
	if err != nil {
		return nil, err
	}
	var seen model.MachineInventory
	for mac := range strings.SplitSeq(r.Header.Get(machinelink.HeaderCards), ",") {
		seen.Interfaces = append(seen.Interfaces, model.MachineInterface{MAC: mac})
	}
	m, err := s.Machines.Identify(key, seen)
	if err != nil {
		return nil, err
	}
	return m, checkUpgrade(r, machinelink.Protocol)
}

// limitGuesses counts a wrong key or token like a node's failed registration.
func limitGuesses(s *server, r *http.Request, err error) error {
	if err != nil && model.AsError(err).Code == model.CodeInvalidAuthToken {
		return s.limits.failRegistration(noteOf(r.Context()), err)
	}
	return err
}
