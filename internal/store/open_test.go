package store_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/embed"
	"google.golang.org/grpc"

	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// lossyEtcd starts an etcd whose requests pass through intercept.
func lossyEtcd(t *testing.T, intercept grpc.UnaryServerInterceptor) []string {
	return storetest.EtcdWith(t, 1, func(cfg *embed.Config) {
		cfg.GRPCAdditionalServerOptions = []grpc.ServerOption{grpc.ChainUnaryInterceptor(intercept)}
	})
}

// wantOpens opens a new store under a prefix, and checks that Open has marked it.
func wantOpens(t *testing.T, endpoints []string, prefix string) {
	t.Helper()
	o := storetest.Options(t)
	o.Endpoints, o.Prefix = endpoints, prefix
	s, err := store.Open(t.Context(), o)
	if err != nil {
		t.Fatalf("%s: %v", prefix, err)
	}
	defer s.Close()
	if marked, err := s.Upgraded(t.Context()); err != nil || !marked {
		t.Errorf("%s: got the mark %t and the error %v, want a marked store", prefix, marked, err)
	}
}

// During an election, etcd answers that a request has timed out, whether or not it has taken effect.
func TestOpenRepeatsEachRequestThatTimesOut(t *testing.T) {
	t.Parallel()
	var untilFault atomic.Int32
	var takesEffect atomic.Bool
	endpoints := lossyEtcd(t, func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if untilFault.Add(-1) != 0 {
			return handle(ctx, request)
		}
		if takesEffect.Load() {
			if _, err := handle(ctx, request); err != nil {
				return nil, err
			}
		}
		return nil, rpctypes.ErrGRPCTimeout
	})
	for _, effect := range []bool{false, true} {
		takesEffect.Store(effect)
		for n, struck := int32(1), true; struck; n++ {
			untilFault.Store(n)
			wantOpens(t, endpoints, fmt.Sprintf("/request-%d-with-effect-%t/", n, effect))
			struck = untilFault.Load() <= 0
		}
	}
}

func TestOpenRepeatsARequestWithoutAnswer(t *testing.T) {
	t.Parallel()
	var lost atomic.Bool
	endpoints := lossyEtcd(t, func(ctx context.Context, request any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if strings.HasSuffix(call.FullMethod, "/Put") && lost.CompareAndSwap(false, true) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return handle(ctx, request)
	})
	wantOpens(t, endpoints, "/silent/")
	if !lost.Load() {
		t.Error("got no Put, want the server's announcement")
	}
}
