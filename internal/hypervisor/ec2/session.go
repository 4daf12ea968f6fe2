package ec2

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	awsretry "github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/ebs"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/servicequotas"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// Deadlines of calls. The caller's deadline applies if it is earlier.
const (
	queryTimeout   = time.Minute
	changeTimeout  = 10 * time.Minute
	copyTimeout    = 6 * time.Hour    // copies an image or a volume
	cleanUpTimeout = 10 * time.Second // starts when a call has failed, even with its deadline
)

// pageSize is the largest that all lists allow. Without one, EC2 may time out in a large account.
const pageSize = 500

// session has the clients for one zone of a VPC.
type session struct {
	settings
	host      driverkit.Host
	transport driverkit.HTTPS
	ec2       *ec2.Client
	ebs       *ebs.Client
	quotas    *servicequotas.Client
	locks     driverkit.Locks // by the ID or the use of an object

	sizes atomic.Pointer[sizeList] // nil until they are needed
}

// Each part of EC2 has the requests for its own objects.
type (
	compute   struct{ *session }
	network   struct{ *session }
	volumes   struct{ *session }
	snapshots struct{ *session }
)

// newSession sends no request. It builds the clients without the SDK's package config, which would look for
// credentials and endpoints in the environment, in files and at the metadata service.
func newSession(t hypervisor.Target) (_ *session, err error) {
	s := &session{host: driverkit.HostOf(t)}
	if s.settings, err = settingsOf(t); err != nil {
		return nil, err
	}
	if t.Username == "" || t.Password == "" {
		return nil, s.host.Errorf(model.CodeHostUnauthorized, "requires an access key").WithAction(giveKey)
	}
	if s.transport, err = driverkit.NewHTTPS(t.Fingerprint, queryTimeout); err != nil {
		return nil, err
	}
	s.transport.Proxy, s.transport.MaxIdleConnsPerHost = http.ProxyFromEnvironment, uploaders
	key := aws.Credentials{AccessKeyID: strings.TrimSpace(t.Username), SecretAccessKey: strings.TrimSpace(t.Password)}
	config := aws.Config{
		Region: s.region, BaseEndpoint: s.endpoint, HTTPClient: s.transport.Client(), Retryer: newRetryer, AppID: "pleiad",
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return key, nil }),
	}
	s.ec2, s.ebs, s.quotas = ec2.NewFromConfig(config), ebs.NewFromConfig(config), servicequotas.NewFromConfig(config)
	return s, nil
}

// newRetryer repeats requests that were throttled, that failed in the service, or whose answer was lost.
func newRetryer() aws.Retryer {
	return awsretry.NewStandard(func(o *awsretry.StandardOptions) {
		o.MaxAttempts, o.RateLimiter = 7, ratelimit.None
		o.Retryables = slices.Insert(o.Retryables, 0, awsretry.IsErrorRetryable(awsretry.IsErrorRetryableFunc(isWorthRepeating)))
	})
}

// isWorthRepeating keeps the SDK from retrying a host that is down or untrusted, or a zone that is full.
func isWorthRepeating(err error) aws.Ternary {
	_, unanswered := errors.AsType[*smithyhttp.RequestSendError](err)
	interrupted := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	if unanswered && !interrupted || codeOf(err) == zoneIsFull {
		return aws.FalseTernary
	}
	return aws.UnknownTernary
}

// despite also retries a request after errors with these codes, which EC2 returns until it has caught up with an earlier change.
func despite(codes ...string) func(*ec2.Options) {
	return func(o *ec2.Options) { o.Retryer = awsretry.AddWithErrorCodes(o.Retryer, codes...) }
}

// call runs f with a deadline and explains its error.
func (s *session) call(ctx context.Context, action string, timeout time.Duration, f func(context.Context) error) error {
	return s.host.Call(ctx, action, timeout, f, s.explain)
}

// change is like call, and holds the lock of the object with that ID. An ID that is not a UUID could act as a pattern
// in filters, so change treats it as that of a missing object.
func (s *session) change(ctx context.Context, action, id string, timeout time.Duration, f func(context.Context) error) error {
	if uuid.Validate(id) != nil {
		return hypervisor.ErrNotFound
	}
	return s.call(ctx, action+" "+id, timeout, func(ctx context.Context) error {
		return s.locks.Do(ctx, id, func() error { return f(ctx) })
	})
}

func (s *session) checkOwner(m mark, owner string) error {
	if m.owner != owner {
		return s.errorf("already has %s, which belongs to installation %q", m.id, m.owner)
	}
	return nil
}

type pager[Page any] interface {
	HasMorePages() bool
	NextPage(context.Context, ...func(*ec2.Options)) (Page, error)
}

// all reads every page of a list. Even an empty page can have a successor.
func all[Page, T any](ctx context.Context, pages pager[Page], extract func(Page) []T) (items []T, _ error) {
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		items = append(items, extract(page)...)
	}
	return items, nil
}

// first returns the first result of a list, or ErrNotFound.
func first[T any](items []T, err error) (none T, _ error) {
	if err != nil || len(items) == 0 {
		return none, cmp.Or(err, hypervisor.ErrNotFound)
	}
	return items[0], nil
}

// await calls step until it is done or fails.
func await(ctx context.Context, step func() (done bool, err error)) error {
	for attempt := 0; ; attempt++ {
		if done, err := step(); done || err != nil {
			return err
		}
		if !retry.Pause(ctx, retry.Delay(attempt, 250*time.Millisecond, 5*time.Second)) {
			return ctx.Err()
		}
	}
}

// awaitListed waits until a list has a new object, and returns it.
func awaitListed[T any](ctx context.Context, list func() ([]T, error)) (T, error) {
	var items []T
	err := await(ctx, func() (_ bool, err error) {
		items, err = list()
		return len(items) > 0, err
	})
	return first(items, err)
}

// withToken calls create with the first client token that has not been spent on an object that is gone. EC2 refuses
// such a token, or answers with that object.
func (s *session) withToken(ctx context.Context, base string, create func(token *string) (spent bool, err error)) error {
	const maxTokens = 100
	for n := 0; n < maxTokens && ctx.Err() == nil; n++ {
		spent, err := create(new(fmt.Sprint(base, "-", n)))
		if !spent && !hasCode(err, "IdempotentParameterMismatch", "IdempotentInstanceTerminated") {
			return err
		}
	}
	return cmp.Or[error](ctx.Err(), s.errorf("has failed %d times for %s", maxTokens, base).WithAction("delete it, and create another"))
}
