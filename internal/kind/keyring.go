package kind

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Rotator is a Kind whose keys can be rotated. Its decisions bring the nodes to the stages in Cluster.Keys, and
// report on that in Decision.Rotation.
type Rotator interface {
	// Keys returns the keys of a cluster that owners can name.
	Keys(v View) []Key
}

// Key is one or more secrets that are rotated together.
type Key struct {
	Name, Description string
	// Announced is set if clients need the new key before the cluster uses it.
	Announced bool
	// CA names the secret that clients verify the cluster with, if the key has one.
	CA string
	// Obstacle says why the key cannot be rotated now, or is nil.
	Obstacle *model.Error
}

// Keyring finds the secrets of a cluster by the names of their requests, in the generations that its keys have.
//
// The first generation of a secret is stored under that name. A later one adds the key and its number, as in
// "admin@ca.2". A certificate has the generation of its issuer.
type Keyring struct {
	States model.KeyStates
	Stored map[string]Secret
}

// Keyring returns the keyring of the view's cluster.
func (v View) Keyring() Keyring { return Keyring{v.Cluster.Keys, v.Secrets} }

// Secret is short for Keyring().InUse.
func (v View) Secret(name string) Secret { return v.Keyring().InUse(name) }

func inGeneration(name, key string, generation int) string {
	if generation <= 1 {
		return name
	}
	return name + "@" + key + "." + strconv.Itoa(generation)
}

// Requests turns a kind's requests into those for the present generations. keyOf returns the key that a
// secret other than a certificate belongs to.
func (r Keyring) Requests(requests []Request, keyOf func(secret string) string) []Request {
	if len(r.States) == 0 {
		return requests
	}

	var all []Request
	for _, request := range requests {
		if request.Certificate != nil {
			all = append(all, request.signedBy(r.States.Of(keyOf(request.Certificate.Issuer))))
			continue
		}

		key := r.States.Of(keyOf(request.Name))
		for _, generation := range key.Trusted() {
			all = append(all, request.of(key.Name, generation))
		}
	}
	return all
}

func (r Request) signedBy(key model.KeyState) Request {
	certificate := *r.Certificate
	certificate.Issuer = inGeneration(certificate.Issuer, key.Name, key.InUse())
	return Request{Name: inGeneration(r.Name, key.Name, key.InUse()), Certificate: &certificate}
}

func (r Request) of(key string, generation int) Request {
	r.Name = inGeneration(r.Name, key, generation)
	if r.CA != nil && generation > 1 { // some programs find an issuer by its name alone
		r.CA = &CARequest{CommonName: r.CA.CommonName + "-" + strconv.Itoa(generation)}
	}
	return r
}

// keyOf returns the state of the key that a secret belongs to. It is the first state until a later generation exists.
func (r Keyring) keyOf(name string) model.KeyState {
	for _, key := range r.States {
		for generation := key.Generation; generation > 1 && generation >= key.Generation-1; generation-- {
			if _, exists := r.Stored[inGeneration(name, key.Name, generation)]; exists {
				return key
			}
		}
	}
	return model.KeyStates{}.Of("")
}

// InUse returns the generation of a secret with which nodes sign, encrypt and log in. It is zero unless that was issued.
func (r Keyring) InUse(name string) Secret {
	s, _ := r.Lookup(name)
	return s
}

// Lookup is like InUse, and also reports whether the secret was issued.
func (r Keyring) Lookup(name string) (Secret, bool) {
	key := r.keyOf(name)
	s, issued := r.Stored[inGeneration(name, key.Name, key.InUse())]
	return s, issued
}

// Signer returns the newest generation that all nodes accept. Users' credentials come from it, so that they
// outlast the rotation.
func (r Keyring) Signer(name string) Secret {
	if key := r.keyOf(name); key.Reached {
		return r.Stored[inGeneration(name, key.Name, key.Generation)]
	}
	return r.InUse(name)
}

// Trusted returns the generations of a secret that nodes accept, beginning with the one in use.
func (r Keyring) Trusted(name string) (all []Secret) {
	key := r.keyOf(name)
	for _, generation := range key.Trusted() {
		if s, issued := r.Stored[inGeneration(name, key.Name, generation)]; issued {
			all = append(all, s)
		}
	}
	return all
}

// Bundle returns the certificates of a CA, or the public keys of a key pair, that nodes accept.
func (r Keyring) Bundle(name string) (bundle []byte) {
	for _, s := range r.Trusted(name) {
		if s.Certificate != nil {
			bundle = append(bundle, s.Certificate...)
		} else {
			bundle = append(bundle, s.PublicKey...)
		}
	}
	return bundle
}

// earlierPrefix starts the name of a token that the data in a backup may need, and that is not the one in use.
const earlierPrefix = "earlier/"

// Earlier returns the name under which such a token is stored.
func Earlier(s Secret) string {
	return fmt.Sprintf("%s%.8x", earlierPrefix, sha256.Sum256([]byte("name\x00"+s.Token)))
}

// EarlierNames returns the sorted names of the earlier tokens.
func (r Keyring) EarlierNames() (names []string) {
	for name := range r.Stored {
		if strings.HasPrefix(name, earlierPrefix) {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

// Lacking returns those of a backup's secrets that the cluster does not use, by their names as earlier tokens.
func (r Keyring) Lacking(origin map[string]Secret) map[string]Secret {
	lacking := map[string]Secret{}
	for name, s := range origin {
		if s.Token != "" && s.Token != r.InUse(name).Token {
			lacking[Earlier(s)] = s
		}
	}
	return lacking
}
