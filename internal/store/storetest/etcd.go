package storetest

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

// Etcd starts an etcd cluster of n members on the loopback interface, in this process and with
// etcd's default limits. It returns the client URLs. The cluster runs until the test ends.
func Etcd(t testing.TB, n int) (endpoints []string) {
	t.Helper()
	return EtcdWith(t, n, func(*embed.Config) {})
}

// SmallEtcd starts one member with a quota of 4 MB. fill overwrites a key until etcd is full.
func SmallEtcd(t testing.TB) (endpoint string, fill func(key string)) {
	t.Helper()
	endpoints := EtcdWith(t, 1, func(cfg *embed.Config) { cfg.QuotaBackendBytes = 4 << 20 })
	return endpoints[0], func(key string) {
		t.Helper()
		c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		for err == nil {
			_, err = c.Put(t.Context(), key, strings.Repeat("x", 100<<10))
		}
		if !errors.Is(err, rpctypes.ErrNoSpace) {
			t.Fatalf("fill etcd: got error %v, want that it is full", err)
		}
	}
}

// EtcdWith is like Etcd, and lets change adjust the configuration of each member.
func EtcdWith(t testing.TB, n int, change func(*embed.Config)) (endpoints []string) {
	t.Helper()
	configs := make([]*embed.Config, n)
	var cluster []string
	for i := range configs {
		cfg := embed.NewConfig()
		cfg.Name, cfg.Dir, cfg.UnsafeNoFsync = fmt.Sprintf("m%d", i), t.TempDir(), true
		change(cfg)
		cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.NewNop())
		client, peer := url.URL{Scheme: "http", Host: porttest.Loopback(t)}, url.URL{Scheme: "http", Host: porttest.Loopback(t)}
		cfg.ListenClientUrls, cfg.AdvertiseClientUrls = []url.URL{client}, []url.URL{client}
		cfg.ListenPeerUrls, cfg.AdvertisePeerUrls = []url.URL{peer}, []url.URL{peer}
		cluster = append(cluster, cfg.Name+"="+peer.String())
		endpoints = append(endpoints, client.String())
		configs[i] = cfg
	}
	var members []*embed.Etcd
	t.Cleanup(func() {
		for _, m := range members {
			m.Close()
		}
	})
	for _, cfg := range configs {
		cfg.InitialCluster = strings.Join(cluster, ",")
		m, err := embed.StartEtcd(cfg) // does not wait for the other members
		if err != nil {
			t.Fatal(err)
		}
		members = append(members, m)
	}
	for _, m := range members {
		select {
		case <-m.Server.ReadyNotify():
		case <-time.After(30 * time.Second):
			t.Fatal("timed out after 30s waiting for an etcd member to start")
		}
	}
	return endpoints
}
