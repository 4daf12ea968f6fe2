package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// defaultRequestBytes is etcd's default for --max-request-bytes.
	defaultRequestBytes = 1536 << 10
	// grpcAllowance is how much larger than --max-request-bytes a message to etcd may be. Reads
	// are subject only to that larger limit.
	grpcAllowance = 512 << 10
	// probeStep is the precision with which the limit of bytes is measured.
	probeStep = 16 << 10
)

// acceptedOps measures etcd's --max-txn-ops, up to that of the embedded etcd. It writes nothing.
func acceptedOps(ctx context.Context, c *clientv3.Client, prefix string) (int, error) {
	condition := clientv3.Compare(clientv3.Version(prefix), "=", 0)
	return largestAccepted(externalTxnOps, embeddedTxnOps, func(n int) error {
		_, err := c.Txn(ctx).If(slices.Repeat([]clientv3.Cmp{condition}, n)...).Commit()
		return err
	})
}

// acceptedBytes measures etcd's --max-request-bytes, up to that of the embedded etcd. It writes nothing.
func acceptedBytes(ctx context.Context, c *clientv3.Client, prefix string) (int, error) {
	steps, err := largestAccepted(defaultRequestBytes/probeStep, embeddedRequestBytes/probeStep, func(n int) error {
		const envelope = 1 << 10 // the rest of the message
		padding := strings.Repeat("0", n*probeStep+grpcAllowance-envelope)
		_, err := c.Txn(ctx).If(clientv3.Compare(clientv3.Value(prefix), "=", padding)).Commit()
		return err
	})
	return steps * probeStep, err
}

// largestAccepted returns the largest n from 1 to most for which try does not exceed a limit of
// etcd. It needs only two attempts if that is the usual value.
func largestAccepted(usual, most int, try func(n int) error) (int, error) {
	accepted, refused := 1, most+1
	first := []int{usual, usual + 1, most}
	for refused-accepted > 1 {
		n := (accepted + refused) / 2
		if i := slices.IndexFunc(first, func(n int) bool { return accepted < n && n < refused }); i >= 0 {
			n = first[i]
		}
		switch err := try(n); {
		case err == nil:
			accepted = n
		case exceedsLimit(err):
			refused = n
		default:
			return 0, fmt.Errorf("store: etcd does not answer: %w", err)
		}
	}
	return accepted, nil
}

// exceedsLimit reports whether a request was refused for its operations or its bytes.
func exceedsLimit(err error) bool {
	if errors.Is(err, rpctypes.ErrTooManyOps) || errors.Is(err, rpctypes.ErrRequestTooLarge) {
		return true
	}
	// gRPC has no error value for this, and etcd uses the same code for its quota.
	return status.Code(err) == codes.ResourceExhausted && strings.Contains(err.Error(), "larger than max")
}

// batchBytes returns how many bytes, by the store's estimate, to put into one request. The rest is
// a margin for the error of that estimate.
func batchBytes(requestBytes int) int { return min(requestBytes*2/3, embeddedTxnBytes) }

// measureLimits asks an external etcd for the limits that the options leave open.
func (b *backend) measureLimits(ctx context.Context) (err error) {
	if b.maxOps == 0 {
		if b.maxOps, err = acceptedOps(ctx, b.client, b.prefix); err != nil {
			return err
		}
	}
	if b.maxBytes == 0 {
		if b.requestBytes, err = acceptedBytes(ctx, b.client, b.prefix); err != nil {
			return err
		}
		b.maxBytes = batchBytes(b.requestBytes)
	}
	return nil
}

// assumeLimits uses etcd's defaults for the limits that could not be measured.
func (b *backend) assumeLimits() {
	b.maxOps, b.requestBytes, b.maxBytes = cmp.Or(b.maxOps, externalTxnOps), defaultRequestBytes, batchBytes(defaultRequestBytes)
}

// largest returns the key of the largest object that a layer writes.
func (l *layer) largest() string {
	key, size := "none", 0
	for k, st := range l.writes {
		if st != nil && len(st.raw) > size {
			key, size = k.String(), len(st.raw)
		}
	}
	return key
}
