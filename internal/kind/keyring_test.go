package kind

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// issueAll replaces the stored secrets with the requested ones, each of which has its name as its content.
func issueAll(r *Keyring) {
	requests := []Request{
		{Name: "ca", CA: &CARequest{CommonName: "test"}},
		{Name: "admin", Certificate: &CertificateRequest{Issuer: "ca"}},
		{Name: "password", Token: "x"},
	}

	r.Stored = map[string]Secret{}
	for _, request := range r.Requests(requests, func(secret string) string { return secret }) {
		r.Stored[request.Name] = Secret{Certificate: []byte(request.Name + " "), Token: request.Name}
	}
}

func TestKeyringThroughTwoRotations(t *testing.T) {
	for _, c := range []struct {
		generation                    int
		stage                         model.KeyStage
		reached                       bool
		stored, bundle, admin, signer string
	}{
		{2, model.KeyTrusted, false, "admin ca ca@ca.2 password", "ca ca@ca.2 ", "admin", "ca"},
		{2, model.KeyTrusted, true, "admin ca ca@ca.2 password", "ca ca@ca.2 ", "admin", "ca@ca.2"},
		{2, model.KeyUsed, false, "admin@ca.2 ca ca@ca.2 password", "ca@ca.2 ca ", "admin@ca.2", "ca@ca.2"},
		{2, model.KeyDropped, false, "admin@ca.2 ca@ca.2 password", "ca@ca.2 ", "admin@ca.2", "ca@ca.2"},
		{3, model.KeyTrusted, false, "admin@ca.2 ca@ca.2 ca@ca.3 password", "ca@ca.2 ca@ca.3 ", "admin@ca.2", "ca@ca.2"},
		{3, model.KeyDropped, true, "admin@ca.3 ca@ca.3 password", "ca@ca.3 ", "admin@ca.3", "ca@ca.3"},
	} {
		r := Keyring{States: model.KeyStates{{Name: "ca", Generation: c.generation, Stage: c.stage, Reached: c.reached}}}
		issueAll(&r)

		stored := strings.Join(slices.Sorted(maps.Keys(r.Stored)), " ")
		got := []string{stored, string(r.Bundle("ca")), r.InUse("admin").Token, r.Signer("ca").Token, r.InUse("password").Token}
		if want := []string{c.stored, c.bundle, c.admin, c.signer, "password"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", r.States.Version(), got, want)
		}
	}
}

func TestKeyringWorksBeforeTheNewKeyIsIssued(t *testing.T) {
	var r Keyring
	issueAll(&r)

	r.States = model.KeyStates{{Name: "ca", Generation: 2, Stage: model.KeyTrusted}}
	if bundle, signer := string(r.Bundle("ca")), r.Signer("ca").Token; bundle != "ca " || signer != "ca" {
		t.Errorf("got the bundle %q and the signer %q, want the first CA", bundle, signer)
	}
}

func TestOnlyReplacedTokensAreLacking(t *testing.T) {
	r := Keyring{States: model.KeyStates{{Name: "password", Generation: 2, Stage: model.KeyUsed}}}
	issueAll(&r)

	if got := r.Lacking(map[string]Secret{"password": r.InUse("password")}); len(got) != 0 {
		t.Errorf("got %v for the token in use, want nothing", got)
	}

	old := r.Stored["password"] // it is still trusted, but the data must not depend on it
	maps.Copy(r.Stored, r.Lacking(map[string]Secret{"password": old}))
	if got := r.EarlierNames(); len(got) != 1 || r.Stored[got[0]].Token != old.Token {
		t.Errorf("got the earlier tokens %q, want the old one", got)
	}
}
