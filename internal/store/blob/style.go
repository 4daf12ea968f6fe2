package blob

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/pleiad/pleiad/internal/input"
)

// clients has one client for each way to name a bucket. Most servers want the name in the path, and some only take it in the host name.
type clients struct {
	usual, virtualHost *minio.Core
	accepted           atomic.Pointer[minio.Core]
}

func newClients(at input.Bucket, options minio.Options) (*clients, error) {
	usual, err := minio.NewCore(at.Host, &options)
	if err != nil {
		return nil, err
	}
	usual.SetS3EnableDualstack(strings.Contains(at.Host, ".dualstack.")) // a proxy may allow only the name in the URL

	c := &clients{usual: usual}
	endpoint := usual.EndpointURL()
	_, notAddress := netip.ParseAddr(endpoint.Hostname())
	hasSubdomains := notAddress != nil && strings.Contains(endpoint.Hostname(), ".")
	if !hasSubdomains || s3utils.IsAmazonEndpoint(*endpoint) || s3utils.IsVirtualHostSupported(*endpoint, at.Name) {
		c.accepted.Store(usual)
		return c, nil
	}

	options.BucketLookup = minio.BucketLookupDNS
	c.virtualHost, err = minio.NewCore(at.Host, &options)
	return c, err
}

// s3 returns the client that the server accepts. If it accepts neither, the caller's request fails with the usual one, and says why.
func (b *Bucket) s3(ctx context.Context) *minio.Core {
	c := b.clients
	if known := c.accepted.Load(); known != nil {
		return known
	}

	for _, client := range []*minio.Core{c.usual, c.virtualHost} {
		err := b.probe(ctx, client)
		if err == nil {
			c.accepted.Store(client)
			return client
		}

		if refused := errors.As(err, new(minio.ErrorResponse)); !refused {
			break
		}
	}

	return c.usual
}

// probe asks for a list that is empty.
func (b *Bucket) probe(ctx context.Context, client *minio.Core) error {
	for o := range client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.object("probe") + "/"}) {
		return o.Err
	}

	return ctx.Err()
}
