package main

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Sizes of requests, within etcd's default limits.
const (
	maxKeys  = 128
	maxBytes = 1 << 20
)

// entry is a key, without the prefix, and its value. A file is a gzip stream of entries in JSON.
type entry struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

// save writes the keys under a prefix, all at the same revision. It omits keys that expire: events,
// and the addresses of the API servers.
func save(ctx context.Context, etcd clientv3.KV, prefix, path string) (err error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	compressed := gzip.NewWriter(f)
	out := json.NewEncoder(compressed)
	var revision int64
	for from, end := prefix, clientv3.GetPrefixRangeEnd(prefix); ; {
		answer, err := do(ctx, etcd, clientv3.OpGet(from, clientv3.WithRange(end), clientv3.WithRev(revision), clientv3.WithLimit(maxKeys)))
		if err != nil {
			return fmt.Errorf("read from etcd: %w", err)
		}
		page := answer.Get()
		if len(page.Kvs) == 0 {
			return fmt.Errorf("etcd has no keys under %s", prefix)
		}
		revision = cmp.Or(revision, page.Header.Revision)
		for _, kv := range page.Kvs {
			from = string(kv.Key) + "\x00"
			if kv.Lease != 0 {
				continue
			}
			if err := out.Encode(entry{string(kv.Key[len(prefix):]), kv.Value}); err != nil {
				return err
			}
		}
		if !page.More {
			return errors.Join(compressed.Close(), syncFile(f))
		}
	}
}

// syncFile does nothing for a pipe.
func syncFile(f *os.File) error {
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return err
	}
	return f.Sync()
}

// load replaces the keys under a prefix. It changes nothing if the file is damaged, and can be
// repeated if it was interrupted.
func load(ctx context.Context, etcd clientv3.KV, prefix, path string, f filter) error {
	if err := read(path, func(entry) error { return nil }); err != nil {
		return fmt.Errorf("verify the backup: %w", err)
	}
	if _, err := do(ctx, etcd, clientv3.OpDelete(prefix, clientv3.WithPrefix())); err != nil {
		return fmt.Errorf("delete from etcd: %w", err)
	}
	var batch []clientv3.Op
	size := 0
	flush := func() error {
		if _, err := do(ctx, etcd, clientv3.OpTxn(nil, batch, nil)); err != nil {
			return fmt.Errorf("write to etcd: %w", err)
		}
		batch, size = nil, 0
		return nil
	}
	err := read(path, func(e entry) error {
		if !f.keeps(e) {
			return nil
		}
		if len(batch) == maxKeys || size+len(e.Value) > maxBytes {
			if err := flush(); err != nil {
				return err
			}
		}
		batch, size = append(batch, clientv3.OpPut(prefix+e.Key, string(e.Value))), size+len(e.Value)
		return nil
	})
	if err != nil {
		return err
	}
	return flush()
}

// read calls visit for each entry of a file.
func read(path string, visit func(entry) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	plain, err := gzip.NewReader(f)
	if err != nil {
		return err
	}
	for in := json.NewDecoder(plain); ; {
		var e entry
		if err := in.Decode(&e); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		if err := visit(e); err != nil {
			return err
		}
	}
}

func do(ctx context.Context, etcd clientv3.KV, op clientv3.Op) (clientv3.OpResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return etcd.Do(ctx, op)
}
