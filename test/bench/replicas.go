package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
	"github.com/pleiad/pleiad/test/etcdmember"
)

const (
	// replicaCount is the number of servers, and of etcd members.
	replicaCount = 3
	// fewerNodes divides the number of nodes, because six servers share the machine instead of one.
	fewerNodes = 5
)

// replicas measures the heartbeat load on three servers that share a three-member etcd, all on
// this machine.
func (b fleets) replicas(ctx context.Context) (err error) {
	endpoints, stop, err := b.startEtcd(ctx)
	defer stop()
	if err != nil {
		return err
	}
	in := &installation{}
	if in.site, err = b.newSite(ctx, b.vms/fewerNodes); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.stop()) }()
	var urls []string
	for i := range replicaCount {
		name := "replica" + strconv.Itoa(i)
		s, err := b.programs.serve(ctx, b.simserver, append(b.profileFlags(name), "-data-dir", b.path(name), "-seal-key", b.path("seal.key"),
			"-etcd", strings.Join(endpoints, ","), "-remote-hosts", in.url)...)
		if err != nil {
			return err
		}
		in.servers = append(in.servers, s)
		urls = append(urls, s.client.Endpoints...)
	}
	o := in.servers[0].client
	o.Endpoints = urls
	if in.client, err = adminClient(o, b.path("replica0")); err != nil {
		return err
	}
	if err := waitForShardOwners(ctx, in.client); err != nil {
		return err
	}
	if in.project, err = b.setUpFor(ctx, in.client, in.vms); err != nil {
		return err
	}
	if err := b.fill(ctx, in); err != nil {
		return err
	}
	idle, err := in.measureIdle(ctx)
	if err == nil {
		idle.report(&b.table, nil)
	}
	return err
}

// waitForShardOwners polls until every replica owns a shard.
func waitForShardOwners(ctx context.Context, c *client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		all, err := c.Replicas.List(ctx)
		owners := 0
		for _, r := range all {
			if r.State == types.ReplicaReady && len(r.Shards) > 0 {
				owners++
			}
		}
		if owners == replicaCount {
			return nil
		}
		if perr := sleep(ctx, 100*time.Millisecond); perr != nil {
			return errors.Join(err, fmt.Errorf("only %d of %d servers own shards: %w", owners, replicaCount, perr))
		}
	}
}

// startEtcd starts three simservers as etcd members with fsync enabled. It returns their URLs
// and a function that stops them.
func (b fleets) startEtcd(ctx context.Context) (endpoints []string, stop func(), err error) {
	var stops []func()
	stop = func() {
		for _, stopMember := range stops {
			stopMember()
		}
	}
	members, cluster := make([]etcdmember.Member, replicaCount), []string{}
	for i := range members {
		m := &members[i]
		*m = etcdmember.Member{Name: "m" + strconv.Itoa(i), Dir: b.path("etcd" + strconv.Itoa(i)), Fsync: true, MaxTxnOps: 16384, MaxRequestBytes: 10 << 20}
		for _, at := range []*string{&m.Client, &m.Peer} {
			address, err := porttest.Reserve("127.0.0.1")
			if err != nil {
				return nil, stop, err
			}
			*at = "http://" + address
		}
		cluster, endpoints = append(cluster, m.Name+"="+m.Peer), append(endpoints, m.Client)
	}
	var ready []*bufio.Scanner
	for _, m := range members {
		m.Cluster = strings.Join(cluster, ",")
		role, err := json.Marshal(m)
		if err != nil {
			return nil, stop, err
		}
		cmd := b.programs.command(ctx, b.simserver, "-etcd-member", string(role))
		in, err1 := cmd.StdinPipe()
		out, err2 := cmd.StdoutPipe()
		if err := errors.Join(err1, err2); err != nil {
			return nil, stop, err
		}
		if err := cmd.Start(); err != nil {
			return nil, stop, err
		}
		stops = append(stops, func() { _ = in.Close(); _ = cmd.Wait() })
		ready = append(ready, bufio.NewScanner(out))
	}
	for _, r := range ready {
		if !r.Scan() {
			return nil, stop, errors.New("an etcd member did not start; see the -raw log")
		}
	}
	return endpoints, stop, nil
}
