package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

func example(name string) string { return string(must(os.ReadFile("../../examples/" + name))) }

// ingressClient returns a client that sends all requests to the ingress, and trusts only the cluster's CA.
func ingressClient(t *testing.T, b *box, cluster, address string) *http.Client {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(b.run(t, time.Minute, "cluster", "ca", cluster)))
	return &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		TLSClientConfig:   &tls.Config{RootCAs: roots},
		DisableKeepAlives: true, // Go would retry a request that fails on a reused connection
		DialContext: func(ctx context.Context, network, target string) (net.Conn, error) {
			_, port, _ := strings.Cut(target, ":")
			return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(address, port))
		},
	}}
}

func awaitPage(t *testing.T, client *http.Client, url, want string) {
	t.Helper()
	eventually(t, url+" answers "+want, 3*time.Minute, func() (bool, string) {
		body, err := fetch(client, url)
		return err == nil && strings.HasPrefix(body, want), fmt.Sprint(body, " ", err)
	})
}

// testIngress switches the example from blue to green under load.
func testIngress(t *testing.T, b *box) {
	client := ingressClient(t, b, "demo", b.enable(t, "ingress", "--set", "ingress.domains=green.example.com").Addresses[0])
	defer b.apply(t, example("blue-green.yaml"))()
	b.kube(t, "demo", "create", "ingress", "green", "--rule", "green.example.com/*=green:80")
	defer b.kube(t, "demo", "delete", "ingress", "green")
	const shop = "https://shop.demo.internal"
	awaitPage(t, client, "http://green.example.com", "green")
	awaitPage(t, client, "https://green.example.com", "green")
	awaitPage(t, client, shop, "blue")

	load := startLoad(t, client, shop, 0)
	defer load.stop()
	for _, green := range []int{0, 20, 100} {
		b.kube(t, "demo", "patch", "httproute", "shop", "--type", "merge", "--patch", fmt.Sprintf(
			"spec: {rules: [backendRefs: [{name: blue, port: 80, weight: %d}, {name: green, port: 80, weight: %d}]]}", 100-green, green))
		eventually(t, fmt.Sprintf("green gets %d of 100 requests", green), 3*time.Minute, func() (bool, string) {
			got := load.count(100)
			return got["green"] == green && got["blue"] == 100-green, fmt.Sprint(got)
		})
	}
	load.stop()
	got := load.count(len(load.answers))
	if !slices.Equal(slices.Sorted(maps.Keys(got)), []string{"blue", "green"}) {
		t.Fatalf("got answers %v, want only blue and green", got)
	}
	t.Logf("blue-green: none of %d requests was lost: %v", len(load.answers), got)
}

// load sends requests from several clients, and records each answer or error.
type load struct {
	stop    func()
	mu      sync.Mutex
	answers []string
}

// startLoad starts the clients. Each pauses between its requests.
func startLoad(t *testing.T, client *http.Client, url string, pause time.Duration) *load {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	l := &load{stop: func() {
		cancel()
		wg.Wait()
	}}
	for range 4 {
		wg.Go(func() {
			for ctx.Err() == nil {
				body, err := fetch(client, url)
				if err != nil {
					body = time.Now().Format(time.TimeOnly) + " " + err.Error()
				}
				l.add(body)
				<-time.After(pause)
			}
		})
	}
	return l
}

func (l *load) add(answer string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.answers = append(l.answers, answer)
}

// count counts the last n answers by their text.
func (l *load) count(n int) map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	counts := map[string]int{}
	for _, a := range l.answers[max(0, len(l.answers)-n):] {
		counts[a]++
	}
	return counts
}

// testWebExample runs the tour's application.
func testWebExample(t *testing.T, b *box) {
	b.enable(t, "storage")
	address := b.enable(t, "ingress").Addresses[0]
	client, began := ingressClient(t, b, "demo", address), time.Now()
	defer b.apply(t, example("web.yaml"))()
	awaitPage(t, client, "https://"+address, "started on")
	t.Logf("the example answered %.1f s after it was applied", time.Since(began).Seconds())
	// A drain refuses pods that have no controller, and would block upgrades.
	node := b.kube(t, "demo", "get", "pods", "-l", "app=web", "-o", "jsonpath={.items[0].spec.nodeName}")
	b.kube(t, "demo", "drain", node, "--pod-selector", "app=web", "--dry-run=client")
	b.refuse(t, "is attached", "cluster", "add-on", "disable", "demo", "storage")
}

// testDisable checks that an add-on takes its own objects with it, and leaves those of users.
func testDisable(t *testing.T, b *box) {
	b.enable(t, "ingress")
	defer b.apply(t, "{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: mine, namespace: ingress}, spec: {}}")()
	used := b.floatingUsage(t)
	b.refuse(t, "requires it", "cluster", "add-on", "disable", "demo", "load-balancer")
	b.run(t, 11*time.Minute, "cluster", "add-on", "disable", "demo", "ingress")
	left := b.kube(t, "demo", "get", "deployments,services,secrets,ingressclasses,gateways,httproutes", "-n", "ingress", "-o", "name")
	if got := b.floatingUsage(t); left != "httproute.gateway.networking.k8s.io/mine\n" || got != used-1 {
		t.Errorf("got a usage of %d and the objects\n%swant %d and only the user's route", got, left, used-1)
	}
}
