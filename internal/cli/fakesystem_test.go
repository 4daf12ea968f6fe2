package cli

import (
	"context"
	"fmt"
	"io"
	"sync"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/model"
)

type fakeAuthenticator struct{ api.Authenticator }

func (f *fakeAuthenticator) Authenticate(_ context.Context, token string) (model.Caller, error) {
	if token != testToken {
		return model.Caller{}, model.Errorf(model.CodeInvalidAuthToken, "the access token is not valid").WithAction("log in with \"pleiad target login\"")
	}
	return model.Caller{Subject: "admin", Admin: true}, nil
}

func (f *fakeAuthenticator) IssueToken(_ context.Context, _ model.Caller, spec model.TokenCreateSpec) (model.Token, error) {
	return model.Token{AccessToken: fmt.Sprintf("token-for-%s-%ds", spec.Subject, spec.TTLSeconds), Subject: spec.Subject, ExpiresTime: 1_800_000_000_000}, nil
}

func (f *fakeAuthenticator) Login(_ context.Context, _ string, spec model.LoginSpec) (model.Token, error) {
	if spec.Password != "secret" {
		return model.Token{}, model.Errorf(model.CodeLoginFailed, "the user name or the password is wrong")
	}
	return model.Token{AccessToken: testToken}, nil
}

type fakeBackups struct {
	mu       sync.Mutex
	backup   string
	sealKeys model.SealKeys
}

func (f *fakeBackups) Backup(_ context.Context, w io.Writer) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, err := io.WriteString(w, f.backup)
	return err
}

func (f *fakeBackups) SealKeys(context.Context) (model.SealKeys, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.sealKeys, nil
}

func fakeStatus(context.Context) (model.SystemStatus, error) {
	return model.SystemStatus{Status: "READY", Components: []model.ComponentStatus{{Component: "photon-controller", Status: "READY"}}}, nil
}
