package store

import (
	"context"
	"sync"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.etcd.io/etcd/server/v3/proxy/grpcproxy/adapter"
	"google.golang.org/grpc"
)

// engineCalls are the calls that run inside the engine, including those whose callers have given up.
// etcd panics if it closes its file while one of them reads.
type engineCalls struct {
	mu      sync.Mutex
	ended   bool
	running sync.WaitGroup
}

// start runs a call in the background, unless end was called.
func (c *engineCalls) start(call func()) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.ended {
		return ErrClosed
	}
	c.running.Go(call)
	return nil
}

// end refuses further calls. The channel is closed when all have returned.
func (c *engineCalls) end() <-chan struct{} {
	c.mu.Lock()
	c.ended = true
	c.mu.Unlock()

	returned := make(chan struct{})
	go func() {
		c.running.Wait()
		close(returned)
	}()
	return returned
}

// client returns a client that calls the engine directly. Every call ends with its context.
func (e *engine) client() *clientv3.Client {
	kv := adapter.KvServerToKvClient(v3rpc.NewQuotaKVServer(e.etcd.Server))
	maintenance := adapter.MaintenanceServerToMaintenanceClient(v3rpc.NewMaintenanceServer(e.etcd.Server, nil))

	c := v3client.New(e.etcd.Server)
	c.KV = clientv3.NewKVFromKVClient(boundedKV{kv, &e.calls}, c)
	c.Maintenance = clientv3.NewMaintenanceFromMaintenanceClient(boundedMaintenance{maintenance, &e.calls}, c)
	return c
}

// boundedKV ends calls when their context ends. etcd ignores the context while it waits for
// locks, and a dead engine may hold these forever.
type boundedKV struct {
	etcdserverpb.KVClient
	calls *engineCalls
}

func (b boundedKV) Range(ctx context.Context, r *etcdserverpb.RangeRequest, o ...grpc.CallOption) (*etcdserverpb.RangeResponse, error) {
	return bounded(ctx, b.calls, r, o, b.KVClient.Range)
}

func (b boundedKV) Put(ctx context.Context, r *etcdserverpb.PutRequest, o ...grpc.CallOption) (*etcdserverpb.PutResponse, error) {
	return bounded(ctx, b.calls, r, o, b.KVClient.Put)
}

func (b boundedKV) DeleteRange(ctx context.Context, r *etcdserverpb.DeleteRangeRequest, o ...grpc.CallOption) (*etcdserverpb.DeleteRangeResponse, error) {
	return bounded(ctx, b.calls, r, o, b.KVClient.DeleteRange)
}

func (b boundedKV) Txn(ctx context.Context, r *etcdserverpb.TxnRequest, o ...grpc.CallOption) (*etcdserverpb.TxnResponse, error) {
	return bounded(ctx, b.calls, r, o, b.KVClient.Txn)
}

func (b boundedKV) Compact(ctx context.Context, r *etcdserverpb.CompactionRequest, o ...grpc.CallOption) (*etcdserverpb.CompactionResponse, error) {
	return bounded(ctx, b.calls, r, o, b.KVClient.Compact)
}

// boundedMaintenance is like boundedKV.
type boundedMaintenance struct {
	etcdserverpb.MaintenanceClient
	calls *engineCalls
}

func (b boundedMaintenance) Status(ctx context.Context, r *etcdserverpb.StatusRequest, o ...grpc.CallOption) (*etcdserverpb.StatusResponse, error) {
	return bounded(ctx, b.calls, r, o, b.MaintenanceClient.Status)
}

// defragment shrinks the engine's file. All other calls wait meanwhile.
func (e *engine) defragment(ctx context.Context) error {
	_, err := bounded(ctx, &e.calls, nil, nil, func(context.Context, *struct{}, ...grpc.CallOption) (*struct{}, error) {
		return nil, e.etcd.Server.Defragment()
	})
	return err
}

// bounded waits for the answer to a call until ctx ends. If the engine never answers, the
// call's goroutine remains until the process ends.
func bounded[Req, Resp any](ctx context.Context, calls *engineCalls, r *Req, o []grpc.CallOption,
	call func(context.Context, *Req, ...grpc.CallOption) (*Resp, error)) (*Resp, error) {
	type answer struct {
		resp *Resp
		err  error
	}
	answers := make(chan answer, 1)

	err := calls.start(func() {
		resp, err := call(ctx, r, o...)
		answers <- answer{resp, err}
	})
	if err != nil {
		return nil, err
	}

	select {
	case a := <-answers:
		return a.resp, a.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
