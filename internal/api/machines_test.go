package api

import (
	"context"
	"net"
	"net/http"
	"testing"

	machinelink "github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
)

// fakeMachines knows no machine. Package server tests the real service.
type fakeMachines struct{ *calls }

func (f fakeMachines) CreateJoinToken(context.Context, model.JoinTokenSpec) (model.JoinToken, error) {
	return model.JoinToken{Token: "secret"}, nil
}

func (f fakeMachines) DeleteMachine(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteMachine " + id)
}

func (f fakeMachines) TryHost(_ context.Context, id string, _ model.HostTrialSpec) (*model.Task, error) {
	return f.record("TryHost " + id)
}

func (f fakeMachines) ReleaseHost(_ context.Context, id string) (*model.Task, error) {
	return f.record("ReleaseHost " + id)
}

func unknownMachine() error { return model.Errorf(model.CodeInvalidAuthToken, "the key is unknown") }

func (fakeMachines) Join(context.Context, string, machinelink.Join) (machinelink.Welcome, error) {
	return machinelink.Welcome{}, unknownMachine()
}

func (fakeMachines) Hello(context.Context, string, machinelink.Hello) (machinelink.Welcome, error) {
	return machinelink.Welcome{}, unknownMachine()
}

func (fakeMachines) Identify(string, model.MachineInventory) (*model.Machine, error) {
	return nil, unknownMachine()
}

func (fakeMachines) Answer(_ context.Context, _ *model.Machine, conn net.Conn) error {
	return conn.Close()
}

func TestGuessingJoinTokensIsLimited(t *testing.T) {
	f := newFixture(t)
	for range 1000 {
		switch r := f.do(http.MethodPost, machinelink.PathJoin, "key", `{"token":"guess"}`); r.StatusCode {
		case http.StatusTooManyRequests:
			return
		case http.StatusUnauthorized:
		default:
			t.Fatalf("got %d %s, want a refusal", r.StatusCode, r.text)
		}
	}
	t.Error("got 1000 guesses, want a limit")
}
