package declared

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/egress"
)

// scope is all that a template or a script can see. Its exported names are part of the format; see
// docs/reference/kind-scripts.md.
type scope struct {
	Cluster               clusterFacts
	Settings              map[string]any
	Parameters            map[string]string
	Node, Subject, Leader nodeFacts
	Nodes, Members        map[string]nodesFacts
	Roster                nodesFacts
	Invitation            []string
	User                  userFacts
	Login                 loginFacts
	Token, Dir            string
	Certificate, Key      string

	kind *Kind
	// logs are the units whose journals explain a failure on Node.
	logs    []string
	secrets kind.Keyring
	logins  []loginFacts
	// backup is set only for the scripts that write or read one.
	backup backupFacts
	// revealed is nil while secrets are not allowed, and otherwise notes that one was used.
	revealed *bool
	// failure gets the first error of a template.
	failure *error
}

type clusterFacts struct {
	Name, ID, Endpoint, URL, ReadURL, Subnet, PodCIDR string
	DNS, SearchDomains, Mirrors                       []string
	Converged, Force                                  bool
}

type userFacts struct{ Name, Role string }

type loginFacts struct{ User, Role, Password string }

var errSecretHere = errors.New("other processes or users could read the secret here; put it into a file or into stdin")

type nodeFacts struct {
	Name, Address, Role, Pool, Zone string
	Number, DiskMB, MemoryMB        int
	Founder, Member, Gone, Replaced bool

	features   []string
	dockerCIDR string
}

// Has reports whether the node's kernel has a feature.
func (n nodeFacts) Has(feature string) bool { return slices.Contains(n.features, feature) }

type nodesFacts []nodeFacts

// Names returns the names of the nodes.
func (l nodesFacts) Names() []string { return l.each(func(n nodeFacts) string { return n.Name }) }

// Addresses returns the addresses of the nodes.
func (l nodesFacts) Addresses() []string {
	return l.each(func(n nodeFacts) string { return n.Address })
}

// At returns ADDRESS:PORT for each node.
func (l nodesFacts) At(port int) []string {
	return l.each(func(n nodeFacts) string { return n.Address + ":" + strconv.Itoa(port) })
}

func (l nodesFacts) each(text func(nodeFacts) string) []string {
	out := make([]string, len(l))
	for i, n := range l {
		out[i] = text(n)
	}
	return out
}

// Secret returns one of the cluster's secrets. Of a CA or a signing key, it returns the public parts of all
// generations that the node should accept.
func (s scope) Secret(name string) (string, error) {
	all, err := s.Secrets(name)
	switch t := s.kind.spec.Secrets[name].Type; {
	case err != nil:
		return "", err
	case t == secretCA || t == secretSigningKey:
		return strings.Join(all, ""), nil
	case s.User.Role != "": // what a user gets must outlast a rotation that is under way
		value, _ := s.kind.spec.Secrets[name].value(s.secrets.Signer(name))
		return value, nil
	}
	return all[0], nil
}

// Secrets returns the generations of a secret that the node should accept, beginning with the one in use.
func (s scope) Secrets(name string) (all []string, _ error) {
	declared, exists := s.kind.spec.Secrets[name]
	switch {
	case !exists:
		return nil, fmt.Errorf("kind.yaml has no secret %q, only %s", name, strings.Join(slices.Sorted(maps.Keys(s.kind.spec.Secrets)), ", "))
	case s.revealed == nil:
		return nil, errSecretHere
	}

	trusted := s.secrets.Trusted(name)
	if len(trusted) == 0 { // a check of the template has none
		trusted = []kind.Secret{{}}
	}
	for _, issued := range trusted {
		value, private := declared.value(issued)
		all, *s.revealed = append(all, value), *s.revealed || private
	}
	return all, nil
}

// Logins returns the logins of applications, with their passwords.
func (s scope) Logins() ([]loginFacts, error) {
	if s.revealed == nil {
		return nil, errSecretHere
	}
	*s.revealed = true
	return s.logins, nil
}

// newScope returns the scope of a cluster, without its nodes.
func (k *Kind) newScope(v *kind.View, failure *error) scope {
	c := v.Cluster
	s := scope{kind: k, secrets: v.Keyring(), failure: failure, Cluster: clusterFacts{
		Name: c.InternalName(), ID: c.ID, PodCIDR: c.PodCIDR,
		Mirrors: egress.DockerMirrors(v.Egress), Converged: c.Converged, Force: c.ForceDrain, SearchDomains: v.Egress.SearchDomains,
	}}
	s.reachAt(v.Addresses[kind.EndpointAddress].String())
	if v.Subnet != nil {
		s.Cluster.Subnet, s.Cluster.DNS = v.Subnet.CIDR, v.Subnet.DNS
	}
	s.use(c.Settings)
	for _, l := range c.Logins {
		if password := v.Passwords[l.User]; password != "" { // it may have been deleted since the cluster was read
			s.logins = append(s.logins, loginFacts{l.User, l.Role, password})
		}
	}
	return s
}

// reachAt sets the name or the address by which the reader of a template reaches the cluster.
func (s *scope) reachAt(host string) {
	e := s.kind.spec.Endpoint
	s.Cluster.Endpoint, s.Cluster.URL, s.Cluster.ReadURL = host, e.url(host), e.readURL(host)
}

// render returns the result of a template that must not contain secrets.
func (s scope) render(source string) string {
	text, err := s.kind.execute(source, s)
	*s.failure = cmp.Or(*s.failure, err)
	return text
}

func (s scope) renderSecret(source string) string {
	text, _ := s.renderFile(source)
	return text
}

// renderFile is like renderSecret, and also reports whether the result has a secret.
func (s scope) renderFile(source string) (text string, private bool) {
	s.revealed = &private
	text = s.render(source)
	return text, private
}

func (s scope) holds(when string) bool { return s.render(condition(when)) != "" }
