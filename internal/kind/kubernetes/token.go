package kubernetes

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/plan"
)

// The holder of a bootstrap token can get the certificate of any node. So each worker has its
// own token, which the leader creates before the worker joins and deletes afterwards.

const (
	// tokenGroup is the group that kubeadm init allows to request certificates for kubelets.
	tokenGroup = "system:bootstrappers:kubeadm:default-node-token"
	tokenLabel = "pleiad.local/join"
	// maxJoining limits the number of tokens in the leader's plan.
	maxJoining = 100
)

// joinToken is the bootstrap token of one worker.
type joinToken struct {
	// id is public. It encodes the worker's address, because six random characters could collide.
	id     string
	secret string
	// label is public too. Unlike id, it is not reused by a later worker.
	label string
}

// tokenOf derives a worker's token from a key that no node has, so that tokens need no storage.
func tokenOf(v *kind.View, n *kind.Node) joinToken {
	address := n.Address().As16()
	mac := hmac.New(sha256.New, []byte(v.Secrets[secretTokenKey].Token))
	mac.Write(append(address[:], n.VM.ID...))
	sum := mac.Sum(nil)
	// base36 returns the last digits of an 8-byte number.
	base36 := func(b []byte, digits int) string {
		text := fmt.Sprintf("%0*s", digits, strconv.FormatUint(binary.BigEndian.Uint64(b), 36))
		return text[len(text)-digits:]
	}
	return joinToken{id: base36(address[8:], 6), secret: base36(sum, 8) + base36(sum[8:], 8), label: hex.EncodeToString(sum[16:22])}
}

// usedToken reports whether a worker has joined, even if it now denies it. Its plan is the
// record: it loses the credentials after the join, and a node cannot change its plan.
func (n *node) usedToken() bool {
	joined := n.Told(stepJoined)
	return joined != nil && (!n.ToldTo(stepCredentials) || n.Node.Report.Done(*joined))
}

// admission determines which workers have a token.
type admission struct {
	view *kind.View
	// joining are the workers whose tokens must exist, and revoked those whose tokens must not.
	joining, revoked nodeList
}

func newAdmission(v *kind.View, nodes *nodeSet) *admission {
	a := &admission{view: v}
	for _, n := range nodes.all.withRole(RoleWorker) {
		if !n.wanted || n.usedToken() {
			a.revoked = append(a.revoked, n)
		} else if len(a.joining) < maxJoining {
			a.joining = append(a.joining, n)
		}
	}
	return a
}

// tokenSecret is the Secret in which Kubernetes stores a bootstrap token.
type tokenSecret struct {
	typeMeta
	Metadata   objectMeta        `json:"metadata"`
	Type       string            `json:"type"`
	StringData map[string]string `json:"stringData"`
}

type objectMeta struct {
	Name      string            `json:"name"`
	Namespace string            `json:"namespace"`
	Labels    map[string]string `json:"labels"`
}

type tokenList struct {
	typeMeta
	Items []tokenSecret `json:"items"`
}

// createSteps returns the leader's step that creates tokens, if any are needed. They are valid
// for up to two days, and the step renews them daily.
func (a *admission) createSteps() []plan.Step {
	if len(a.joining) == 0 {
		return nil
	}
	const day = 24 * time.Hour
	expires := time.UnixMilli(a.view.Now).UTC().Truncate(day).Add(2 * day)
	list := tokenList{typeMeta: typeMeta{"v1", "List"}}
	for _, n := range a.joining {
		token := tokenOf(a.view, n.Node)
		list.Items = append(list.Items, tokenSecret{
			typeMeta: typeMeta{"v1", "Secret"},
			Metadata: objectMeta{Name: "bootstrap-token-" + token.id, Namespace: "kube-system", Labels: map[string]string{tokenLabel: token.label}},
			Type:     "bootstrap.kubernetes.io/token",
			StringData: map[string]string{
				"token-id":                       token.id,
				"token-secret":                   token.secret,
				"expiration":                     expires.Format(time.RFC3339),
				"usage-bootstrap-authentication": "true",
				"auth-extra-groups":              tokenGroup,
			},
		})
	}
	return []plan.Step{{ID: stepToken, Title: "Let new workers join", Command: applyCommand(mustJSON(list))}}
}

// revokeScript takes the labels of the tokens to delete.
const revokeScript = `IFS=,
exec kubectl --kubeconfig ` + adminConf + ` --namespace kube-system delete secrets --wait=false --selector "` + tokenLabel + ` in ($*)"`

// revokeSteps returns the leader's step that deletes tokens, if there are any. It names each
// token, so that a former leader that runs it late cannot delete newer ones.
func (a *admission) revokeSteps() []plan.Step {
	if len(a.revoked) == 0 {
		return nil
	}
	argv := []string{"sh", "-c", revokeScript, "sh"}
	for _, n := range a.revoked {
		argv = append(argv, tokenOf(a.view, n.Node).label)
	}
	return []plan.Step{{ID: stepRevoke, Title: "Delete used bootstrap tokens", Command: &plan.Command{Argv: argv}}}
}
