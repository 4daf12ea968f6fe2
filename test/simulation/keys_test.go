package simulation

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"path"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// trust is the name of the CA that has signed a node's certificate, and those of the CAs that the node accepts.
type trust struct {
	issuer   string
	accepted []string
}

// keys is what a node's files say, and what its programs have read when they last started.
type keys struct {
	written, loaded trust
	// folder has the last ca.pem that the node has written. Roles with different folders follow different CAs.
	folder string
	// restartedFor is the hash of the last step that has restarted them.
	restartedFor string
}

func certificatesIn(content []byte) (all []*x509.Certificate) {
	for block, rest := pem.Decode(content); block != nil && block.Type == "CERTIFICATE"; block, rest = pem.Decode(rest) {
		all = append(all, must(x509.ParseCertificate(block.Bytes)))
	}
	return all
}

// noteKeys follows the certificates of the cluster's main CA through a step.
func (n *node) noteKeys(s plan.Step) {
	for _, f := range s.Files {
		switch name := path.Base(f.Path); {
		case name == "ca.pem", f.Path == "/etc/kubernetes/pki/ca.crt":
			n.keys.written.accepted, n.keys.folder = nil, path.Dir(f.Path)
			for _, ca := range certificatesIn(f.Content) {
				n.keys.written.accepted = append(n.keys.written.accepted, ca.Subject.CommonName)
			}
		case name == "cert.pem", name == "kubelet-client-first.pem":
			n.keys.written.issuer = certificatesIn(f.Content)[0].Issuer.CommonName
		}
	}

	rereads := (s.ID == "rekey" || s.ID == "rekey-kubelet") && !strings.HasPrefix(s.Title, "Record")
	if rereads && len(s.Command.Stdin) > 0 {
		n.keys.written.issuer = certificatesIn(s.Command.Stdin)[0].Issuer.CommonName
	}
	if rereads || !n.installed {
		n.keys.loaded = n.keys.written
	}
}

// rekey restarts the program, unless the step only records the keys. In Kubernetes, the same step waits until it works again.
func rekey(n *node, s plan.Step) error {
	if s.Command.Argv[0] == "true" || !n.installed {
		return nil
	}

	if hash := s.Hash(); n.keys.restartedFor != hash {
		n.starting, n.keys.restartedFor = true, hash
	}
	if n.w.profile.isKubernetes() && !n.works() {
		return errBlocked
	}

	return nil
}

// checkKeys looks for two nodes that could not talk to each other, whichever of their files they have read.
func checkKeys(w *world) {
	if len(w.cluster().Keys) == 0 {
		return
	}

	members := slices.DeleteFunc(w.existing(), func(n *node) bool { return !n.wanted || !n.installed || n.keys.loaded.issuer == "" })
	for _, a := range members {
		for _, b := range members {
			if a.keys.folder != b.keys.folder {
				continue
			}
			for _, issuer := range []string{a.keys.written.issuer, a.keys.loaded.issuer} {
				if !slices.Contains(b.keys.written.accepted, issuer) || !slices.Contains(b.keys.loaded.accepted, issuer) {
					fail(ruleKeys, "%s has a certificate of %s, and %s has %v", a.name(), issuer, b.name(), b.keys)
				}
			}
		}
	}
}

// checkDropped looks for a node that accepts a CA after Pleiad has reported its end.
func checkDropped(w *world) {
	ca := w.cluster().Keys.Of("ca")
	for _, n := range w.existing() {
		if !ca.Open() && len(n.keys.loaded.accepted) > 1 {
			fail(ruleKeys, "%s still accepts %v", n.name(), n.keys.loaded.accepted)
		}
	}
}

func rotateKeys(action model.KeyAction) func(context.Context, *world, []string) (*model.Task, error) {
	return func(ctx context.Context, w *world, _ []string) (*model.Task, error) {
		return w.Rotations.RotateKeys(ctx, w.clusterID, model.KeyRotationSpec{Action: action})
	}
}
