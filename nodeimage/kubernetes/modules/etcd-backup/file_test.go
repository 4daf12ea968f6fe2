package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/store/storetest"
)

// podOn encodes a pod on a node whose name has one letter, with other fields before each of ours.
func podOn(node string) string {
	return "k8s\x00" + "\x0a\x00\x12\x09" + "\x0a\x00\x12\x05" + "\x20\x1e\x52\x01" + node
}

func TestSaveAndLoad(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	etcd, err := clientv3.New(clientv3.Config{Endpoints: storetest.Etcd(t, 1)})
	must(err)
	defer etcd.Close()
	put := func(prefix string, values map[string]string, options ...clientv3.OpOption) {
		for key, value := range values {
			_, err := etcd.Put(t.Context(), prefix+key, value, options...)
			must(err)
		}
	}
	check := func(prefix string, want map[string]string) {
		t.Helper()
		answer, err := etcd.Get(t.Context(), prefix, clientv3.WithPrefix())
		must(err)
		got := map[string]string{}
		for _, kv := range answer.Kvs {
			got[string(kv.Key[len(prefix):])] = string(kv.Value)
		}
		if !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v with their values", prefix, slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
		}
	}

	large := strings.Repeat("x", maxBytes+1)
	kept := map[string]string{"a/large": large, "a/large-too": large, "minions/a": "", "pods/web/1": podOn("a"), "pods/web/pending": "k8s\x00"}
	for i := range 2 * maxKeys {
		kept[fmt.Sprint("configmaps/web/", i)] = fmt.Sprint(i)
	}
	other := map[string]string{"secrets/web/other": "x"}
	lease, err := etcd.Grant(t.Context(), 3600)
	must(err)
	put("/from/", kept)
	put("/from/", map[string]string{"minions/b": "", "pods/web/2": podOn("b"), "skipped/1": ""})
	put("/from/", map[string]string{"events/web/1": ""}, clientv3.WithLease(lease.ID))
	put("/neighbor/", other)
	put("/to/", other)

	path, f := filepath.Join(t.TempDir(), "backup"), filter{nodes: []string{"a"}, skip: regexp.MustCompile("^skipped/")}
	if save(t.Context(), etcd, "/empty/", path) == nil {
		t.Error("got an empty backup, want an error")
	}
	must(save(t.Context(), etcd, "/from/", path))
	must(load(t.Context(), etcd, "/to/", path, f))
	check("/to/", kept)

	info, err := os.Stat(path)
	must(err)
	must(os.Truncate(path, info.Size()-1))
	if load(t.Context(), etcd, "/neighbor/", path, f) == nil {
		t.Error("got a successful load of a truncated file, want an error")
	}
	check("/neighbor/", other)
}
