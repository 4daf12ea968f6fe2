// Command etcd-backup copies the objects of one Kubernetes cluster between etcd and a file.
//
//	etcd-backup -prefix PREFIX save FILE
//	etcd-backup -prefix PREFIX [-nodes NAME,...] [-skip REGEXP] load FILE
//
// Unlike a snapshot, the file has nothing of other clusters that share the etcd, and can be loaded
// under another prefix. The program connects as etcdctl does, with the environment variables
// ETCDCTL_ENDPOINTS, ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// requestTimeout limits each request to etcd.
const requestTimeout = time.Minute

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	var skip regexp.Regexp
	prefix := flag.String("prefix", "/registry/", "prefix of the cluster's keys")
	nodes := flag.String("nodes", "", "names of the nodes to load, with their pods")
	flag.TextVar(&skip, "skip", regexp.MustCompile("^$"), "keys not to load, without the prefix")
	flag.Parse()

	etcd, err := connect()
	if err != nil {
		return err
	}
	defer etcd.Close()
	switch command, path := flag.Arg(0), flag.Arg(1); command {
	case "save":
		return save(ctx, etcd, *prefix, path)
	case "load":
		return load(ctx, etcd, *prefix, path, filter{nodes: strings.Split(*nodes, ","), skip: &skip})
	default:
		return errors.New("usage: etcd-backup [flags] save|load FILE")
	}
}

func connect() (_ *clientv3.Client, err error) {
	config := clientv3.Config{Endpoints: strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ",")}
	files := transport.TLSInfo{TrustedCAFile: os.Getenv("ETCDCTL_CACERT"), CertFile: os.Getenv("ETCDCTL_CERT"), KeyFile: os.Getenv("ETCDCTL_KEY")}
	if !files.Empty() {
		if config.TLS, err = files.ClientConfig(); err != nil {
			return nil, err
		}
	}
	return clientv3.New(config)
}
