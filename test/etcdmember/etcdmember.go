// Package etcdmember runs an etcd member as a separate process. Tests and benchmarks
// re-execute themselves in this role so that they can kill a member.
package etcdmember

import (
	"fmt"
	"io"
	"net/url"
	"os"

	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
)

// Member configures an etcd member. It is passed to its process as JSON.
type Member struct {
	Name, Dir string
	// Client and Peer are the URLs to listen on.
	Client, Peer string
	// Cluster lists all members in the format of etcd's --initial-cluster: NAME=PEER,…
	Cluster string
	// Quota limits the database size in bytes. 0 means etcd's default.
	Quota int64
	// MaxTxnOps and MaxRequestBytes use etcd's defaults if they are 0.
	MaxTxnOps, MaxRequestBytes uint
	// Fsync makes commits survive a power failure, but slows them down.
	Fsync bool
}

// Serve runs the member and prints a line when it is ready. It returns when standard input is
// closed, which happens when the parent process exits.
func (m *Member) Serve() error {
	client, err := url.Parse(m.Client)
	if err != nil {
		return err
	}
	peer, err := url.Parse(m.Peer)
	if err != nil {
		return err
	}
	cfg := embed.NewConfig()
	cfg.Name, cfg.Dir, cfg.InitialCluster, cfg.QuotaBackendBytes = m.Name, m.Dir, m.Cluster, m.Quota
	cfg.UnsafeNoFsync = !m.Fsync
	if m.MaxTxnOps > 0 {
		cfg.MaxTxnOps = m.MaxTxnOps
	}
	if m.MaxRequestBytes > 0 {
		cfg.MaxRequestBytes = m.MaxRequestBytes
	}
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.NewNop())
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls = []url.URL{*client}, []url.URL{*client}
	cfg.ListenPeerUrls, cfg.AdvertisePeerUrls = []url.URL{*peer}, []url.URL{*peer}
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		return err
	}
	<-e.Server.ReadyNotify()
	fmt.Println("ready")
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}
