package e2e

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// balancer selects the pods of the manifest "web". It takes the requested address, if any.
const balancer = `
apiVersion: v1
kind: Service
metadata: {name: balancer}
spec: {type: LoadBalancer, loadBalancerIP: %q, externalTrafficPolicy: %s, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}`

// fetch returns the body of a successful answer.
func fetch(client *http.Client, url string) (string, error) {
	resp, err := client.Get(url)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("GET %s: %s", url, resp.Status)
	}
	return strings.TrimSpace(string(body)), err
}

// awaitAnswer polls often enough for measurements, and returns the first answer from an address.
func awaitAnswer(t *testing.T, address string) string {
	t.Helper()
	dialer := net.Dialer{Timeout: 200 * time.Millisecond}
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true, DialContext: dialer.DialContext}}
	deadline := time.After(3 * time.Minute)
	for {
		body, err := fetch(client, "http://"+address)
		if err == nil {
			return body
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-deadline:
			t.Fatalf("got %v, want an answer", err)
		}
	}
}

// startWeb runs a web server on each worker, and returns a function that deletes them.
func (b *box) startWeb(t *testing.T) (remove func()) {
	t.Helper()
	remove = b.apply(t, fmt.Sprintf(web, b.busybox(t)))
	b.kube(t, "demo", "rollout", "status", "deployment/web", "--timeout=110s")
	return remove
}

func (b *box) floatingUsage(t *testing.T) int {
	t.Helper()
	project := get[model.Project](t, b, "project", "show", get[model.Cluster](t, b, "cluster", "show", "demo").ProjectID)
	for _, u := range project.ResourceTicket.Usage {
		if u.Key == "floating-ip" {
			return int(u.Value)
		}
	}
	return 0
}

func testLoadBalancer(t *testing.T, b *box) {
	before := b.enable(t, "load-balancer", "--set", "load-balancer.addresses=").Addresses
	defer b.startWeb(t)()

	config := b.kubeconfig(t, "demo")
	began := time.Now()
	out, err := b.kubectl(t, config, fmt.Sprintf(balancer, "", "Cluster"), "apply", "--validate=false", "-f", "-")
	if err != nil {
		t.Fatalf("apply: %v\n%s", err, out)
	}
	const assigned = "jsonpath={.status.loadBalancer.ingress[0].ip}"
	var address string
	eventually(t, fmt.Sprintf("the Service has one of the addresses %v", before), 2*time.Minute, func() (bool, string) {
		address, err = b.kubectl(t, config, "", "get", "service/balancer", "-o", assigned)
		return err == nil && slices.Contains(before, address), address
	})
	hasAddress := time.Since(began)
	awaitAnswer(t, address)
	t.Logf("LoadBalancer: address after %.1f s, first answer after %.1f s, including two runs of kubectl", hasAddress.Seconds(), time.Since(began).Seconds())

	// A further address must pass the filters of the running nodes, and reach a router.
	router, used := must(net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(b.address.Addr(), 179)))), b.floatingUsage(t)
	defer router.Close()
	after := b.enable(t, "load-balancer", "--set", "load-balancer.addresses=5", "--set", "load-balancer.bgpPeers=65000@"+b.address.Addr().String()).Addresses
	if got := b.floatingUsage(t); got != used+1 || len(after) != 5 {
		t.Fatalf("got addresses %v and a usage of %d, want 5 addresses and %d", after, got, used+1)
	}
	remove := b.apply(t, fmt.Sprintf(balancer, after[4], "Cluster"))
	awaitAnswer(t, after[4])
	awaitRoute(t, router, after[4])
	remove()

	b.run(t, 11*time.Minute, "cluster", "add-on", "set", "demo", "load-balancer.addresses=", "load-balancer.bgpPeers=")
	if peers, got := b.kube(t, "demo", "get", "bgppeers", "-A", "-o", "name"), b.floatingUsage(t); peers != "" || got != used {
		t.Errorf("got peers %q and a usage of %d, want no peers and %d", peers, got, used)
	}
}

// awaitRoute acts as a BGP router of AS 65000 until a speaker advertises the address.
func awaitRoute(t *testing.T, router *net.TCPListener, address string) {
	t.Helper()
	marker := bytes.Repeat([]byte{0xff}, 16)
	open := []byte{0, 37, 1, 4, 0xfd, 0xe8, 0, 90, 192, 0, 2, 1, 8, 2, 6, 65, 4, 0, 0, 0xfd, 0xe8}
	keepalive := []byte{0, 19, 4}
	route := append([]byte{32}, netip.MustParseAddr(address).AsSlice()...)
	deadline := time.Now().Add(3 * time.Minute)
	check(t, router.SetDeadline(deadline))
	for { // a speaker may have abandoned the connections that waited
		conn, err := router.Accept()
		if err != nil {
			t.Fatalf("got %v, want a route to %s", err, address)
		}
		defer conn.Close()
		check(t, conn.SetDeadline(deadline))
		_, err = conn.Write(slices.Concat(marker, open, marker, keepalive))
		for received := new(bytes.Buffer); err == nil; {
			if _, err = io.CopyN(received, conn, 1); bytes.HasSuffix(received.Bytes(), route) {
				return
			}
		}
	}
}

// testFailover destroys the node that announces an address.
func testFailover(t *testing.T, b *box) {
	address := b.enable(t, "load-balancer").Addresses[0]
	b.startWeb(t)
	b.apply(t, fmt.Sprintf(balancer, address, "Local"))
	pod := awaitAnswer(t, address) // with the policy Local, it runs on the announcing node
	node := b.node(t, "demo", b.kube(t, "demo", "get", "pod", pod, "-o", "jsonpath={.spec.nodeName}"))
	began := time.Now()
	b.destroy(t, node)
	destroyed := time.Since(began)
	if next := awaitAnswer(t, address); next == pod {
		t.Errorf("got an answer from %s, want one from the other pod", next)
	}
	t.Logf("the address answered %.1f s after LXD was told to destroy %s, which took %.1f s", time.Since(began).Seconds(), node.Name, destroyed.Seconds())
	b.kube(t, "demo", "delete", "deployment/web", "service/web", "service/balancer")
}
