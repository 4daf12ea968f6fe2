package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/cluster/servicing"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/call"
)

// answer plays the agent of a simulated node. It runs no program. The call ends when the server hangs up.
func (w *world) answer(ctx context.Context, vm *model.VM) (*call.Conn, error) {
	near, far := net.Pipe()
	go func() {
		conn := call.NewConn(far)
		defer conn.Close()
		first, err := conn.Receive()
		switch {
		case err != nil:
		case first.Request.Address != "":
			w.playKubernetes(context.WithoutCancel(ctx), conn, vm, first.Request.Address)
		case first.Request.Terminal != nil:
			playShell(conn, vm)
		default:
			unit := cmp.Or(first.Request.Argv[len(first.Request.Argv)-1], "journal")
			line := fmt.Sprintf("%s %s %.30s[1]: started with password=hunter2\n", time.Now().UTC().Format(time.RFC3339), vm.Name, unit)
			_ = errors.Join(conn.Send(call.Frame{Data: []byte(line)}), conn.Send(call.Frame{End: &call.End{}})) // the server reports a loss
		}
	}()
	return call.NewConn(near), nil
}

// playShell echoes what the user types.
func playShell(conn *call.Conn, vm *model.VM) {
	for next, err := (call.Frame{Data: []byte("root@" + vm.Name + ":~# ")}), error(nil); err == nil; next, err = conn.Receive() {
		if conn.Send(call.Frame{Data: next.Data}) != nil {
			return
		}
	}
}

// playKubernetes connects a call to an API server with a certificate of the node's cluster.
func (w *world) playKubernetes(ctx context.Context, conn *call.Conn, vm *model.VM, address string) {
	api := httptest.NewUnstartedServer(http.HandlerFunc(serveKubernetes))
	defer api.Close()
	node.ServeRequest(ctx, conn, call.Request{Address: address}, func(ctx context.Context, network, address string) (net.Conn, error) {
		certificate, err := w.certificateOf(vm.ClusterID, netip.MustParseAddrPort(address).Addr())
		if err != nil {
			return nil, err
		}
		api.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
		api.StartTLS()
		return new(net.Dialer).DialContext(ctx, network, api.Listener.Addr().String())
	})
}

func (w *world) certificateOf(clusterID string, address netip.Addr) (none tls.Certificate, _ error) {
	in, err := servicing.Inspect(w.Clusters.Core, clusterID)
	if err != nil {
		return none, err
	}
	access, err := in.Kind.Access(in.View, model.ClusterUser{})
	if err != nil {
		return none, err
	}
	request := kind.Request{Name: "api", Certificate: &kind.CertificateRequest{Issuer: access.CA, CommonName: "api", IPs: []netip.Addr{address}, Server: true}}
	issued, err := pki.Issue(request, in.Secrets, time.Hour, time.Now(), rand.Reader)
	if err != nil {
		return none, err
	}
	return tls.X509KeyPair(issued.Certificate, issued.Key)
}

// objects are the items of the simulated API's lists.
var objects = map[string]string{
	"deployments": `{"metadata":{"namespace":"kube-system","name":"coredns"},"spec":{"replicas":2},"status":{"readyReplicas":2}},
		{"metadata":{"namespace":"shop","name":"shop"},"spec":{"replicas":2},"status":{"readyReplicas":1}}`,
	"pods": `{"metadata":{"namespace":"shop","name":"shop-0"},"spec":{"nodeName":"worker-0","containers":[{"name":"web"}]},
			"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}},
		{"metadata":{"namespace":"shop","name":"shop-1"},"spec":{"nodeName":"worker-1","containers":[{"name":"web"}]},
			"status":{"phase":"Running","containerStatuses":[{"name":"web","restartCount":7,"state":{"waiting":{"reason":"CrashLoopBackOff"}}}]}}`,
	"events": `{"metadata":{"namespace":"shop"},"involvedObject":{"kind":"Pod","name":"shop-1"},"reason":"BackOff",
		"message":"Back-off restarting failed container web in pod shop-1","count":31,"lastTimestamp":"NOW"}`,
}

func serveKubernetes(w http.ResponseWriter, r *http.Request) {
	now, path := time.Now().UTC().Format(time.RFC3339), strings.Split(r.URL.Path, "/")
	if slices.Contains(path, "log") {
		fmt.Fprintln(w, now, "cannot reach postgres://shop:hunter2@db")
		return
	}
	fmt.Fprintf(w, `{"items":[%s]}`, strings.ReplaceAll(objects[path[len(path)-1]], "NOW", now))
}
