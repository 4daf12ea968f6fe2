// Command network-policy enforces Kubernetes' NetworkPolicy for the pods of one node, with one
// nftables table. The rules stay in force while it is not running.
//
// Unlike kube-network-policies and kube-router, it needs neither nft_queue nor ipset, which
// a node in a container cannot add to its host's kernel. It uses only the standard library,
// to keep its memory small on every node.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

const (
	// settleTime combines a burst of changes into one update.
	settleTime = 100 * time.Millisecond
	// repairInterval is how often the table is loaded again, in case something removed it.
	repairInterval = time.Minute
)

func main() {
	node := flag.String("node", "", "name of this node")
	server := flag.String("server", "", "URL of the API server")
	ca := flag.String("ca", "", "file with the cluster's CA")
	pair := flag.String("certificate", "", "file with a client certificate and its key")
	flag.Parse()
	log.SetFlags(0)
	client, err := newClient(*ca, *pair)
	if err == nil {
		err = enforce(context.Background(), *node, source{client, *server, make(chan struct{}, 1)})
	}
	log.Fatal(err)
}

// newClient returns a client that reads its certificate for each request, because the kubelet
// renews it.
func newClient(caFile, pairFile string) (*http.Client, error) {
	ca, err := os.ReadFile(caFile)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(ca)
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(pairFile, pairFile)
		return &pair, err
	}
	// Keepalive probes end a watch soon after the API's address has moved to another node.
	dialer := &net.Dialer{Timeout: 5 * time.Second, KeepAlive: 5 * time.Second}
	return &http.Client{Transport: &http.Transport{
		TLSClientConfig: config, DialContext: dialer.DialContext, DisableKeepAlives: true,
		TLSHandshakeTimeout: 10 * time.Second, ResponseHeaderTimeout: time.Minute,
	}}, nil
}

// enforce keeps the table up to date until it cannot be loaded. A cluster without policies does
// not pay for watching its pods.
func enforce(ctx context.Context, node string, from source) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	policies := &mirror[policy]{source: from, path: "/apis/networking.k8s.io/v1/networkpolicies"}
	pods := &mirror[pod]{source: from, path: "/api/v1/pods"}
	namespaces := &mirror[object]{source: from, path: "/api/v1/namespaces"}
	wg.Go(func() { policies.run(ctx) })
	watchPods := sync.OnceFunc(func() {
		wg.Go(func() { pods.run(ctx) })
		wg.Go(func() { namespaces.run(ctx) })
	})
	ready, repair := sync.OnceValue(notifyReady), time.Tick(repairInterval)
	for loaded := ""; ; time.Sleep(settleTime) {
		select {
		case <-from.changed:
		case <-repair:
			loaded = ""
		}
		c := cluster{policies.items(), pods.items(), namespaces.items()}
		if len(c.policies) > 0 {
			watchPods()
		}
		if c.policies == nil || len(c.policies) > 0 && (c.pods == nil || c.namespaces == nil) {
			continue // rules from incomplete data would allow too much
		}
		if rules := c.ruleset(node); rules != loaded {
			if err := load(ctx, rules); err != nil {
				return err
			}
			loaded = rules
		}
		if err := ready(); err != nil {
			return err
		}
	}
}

// load replaces the table in one transaction.
func load(ctx context.Context, rules string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "nft", "--file", "-")
	cmd.Stdin = strings.NewReader(rules)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot load the rules, so the previous ones stay in force: %w: %s", err, out)
	}
	return nil
}

// notifyReady tells systemd that the rules are loaded.
func notifyReady() error {
	conn, err := net.Dial("unixgram", os.Getenv("NOTIFY_SOCKET"))
	if err != nil {
		return fmt.Errorf("notify systemd: %w", err)
	}
	_, err = conn.Write([]byte("READY=1"))
	return errors.Join(err, conn.Close())
}
