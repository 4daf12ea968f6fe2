package vsphere

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vmware/govmomi/vapi/rest"
	"github.com/vmware/govmomi/vapi/tags"
	"github.com/vmware/govmomi/vim25"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

// keepAliveInterval is well below the 30 minutes after which vSphere ends an idle session.
const keepAliveInterval = 5 * time.Minute

var (
	errRejected   = errors.New("the login was rejected")
	errNoRole     = errors.New("the account has no role")
	errNotVSphere = errors.New("the server is neither vCenter nor ESXi")
)

// session is a login that renews itself. The storage policy service uses its cookie. The
// tagging service needs a second login, which happens on first use.
type session struct {
	credential credential
	rejected   *sync.Map // Connector.rejected
	users      int       // guarded by Connector.mu

	vim     *vim25.Client
	rest    *rest.Client
	jar     loginJar
	locks   driverkit.Locks
	folders folders

	closed        atomic.Bool
	stopKeepAlive func()
}

// loginJar holds the cookies of the last login. It ignores all others, because vSphere answers
// an expired cookie with an anonymous one, which can arrive after the next login.
type loginJar struct {
	current atomic.Pointer[cookiejar.Jar]
}

func (*loginJar) SetCookies(*url.URL, []*http.Cookie) {}

func (j *loginJar) Cookies(u *url.URL) []*http.Cookie {
	if jar := j.current.Load(); jar != nil {
		return jar.Cookies(u)
	}
	return nil
}

func (s *session) open(ctx context.Context, pin *driverkit.Pin, keepAlive time.Duration) (err error) {
	client := soap.NewClient(&url.URL{Scheme: "https", Host: s.credential.address, Path: vim25.Path}, false)
	client.UserAgent, client.Jar = "pleiad", &s.jar
	transport := client.DefaultTransport()
	// govmomi's TLS dialer ignores contexts, and prefers the system's CAs to a fingerprint.
	transport.DialTLSContext, transport.DialContext = nil, (&net.Dialer{Timeout: dialTimeout}).DialContext
	transport.Proxy, transport.MaxIdleConnsPerHost = nil, 32
	if transport.TLSClientConfig, err = pin.TLSConfig(nil, nil); err != nil {
		return err
	}
	s.vim, err = vim25.NewClient(ctx, client)
	if err == nil {
		err = s.login(ctx, nil)
	} else if isOtherServer(err) {
		err = errNotVSphere
	}
	if err != nil {
		client.CloseIdleConnections()
		return err
	}
	s.vim.RoundTripper = s
	s.rest = rest.NewClient(s.vim)
	s.folders = folders{session: s, tags: tagger{session: s, api: tags.NewManager(s.rest)}, busy: map[string]int{}}

	life, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.keepAlive(life, keepAlive) })
	s.stopKeepAlive = func() { cancel(); running.Wait() }
	return nil
}

// isOtherServer reports whether the first request got an answer that vSphere would not give,
// even while it starts. govmomi exposes an HTTP status only as text.
func isOtherServer(err error) bool {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return strings.HasPrefix(failed.Err.Error(), "40")
	}
	return !isConnectionError(err)
}

// login replaces the expired cookies, unless another caller has done so.
func (s *session) login(ctx context.Context, expired *cookiejar.Jar) error {
	return s.authenticate(ctx, func() error {
		if s.jar.current.Load() != expired {
			return nil
		}
		jar, err := cookiejar.New(nil)
		if err != nil {
			return err
		}
		client := s.vim.NewServiceClient(vim25.Path, vim25.Namespace)
		client.Version, client.Jar = s.vim.Version, jar
		_, err = methods.Login(ctx, client, &types.Login{
			This: *s.vim.ServiceContent.SessionManager, UserName: s.credential.username, Password: s.credential.password, Locale: "en_US",
		})
		if err == nil {
			s.jar.current.Store(jar)
		} else if is[*types.NoPermission](err) {
			return errNoRole
		}
		return err
	})
}

// loginREST signs in to the tagging service, unless its session is valid.
func (s *session) loginREST(ctx context.Context) error {
	if s.rest.SessionID() != "" {
		if current, err := s.rest.Session(ctx); current != nil || err != nil {
			return err
		}
		s.rest.SessionID("")
	}
	return s.authenticate(ctx, func() error {
		return s.rest.Login(ctx, url.UserPassword(s.credential.username, s.credential.password))
	})
}

// authenticate runs one login at a time, and none with a password that was just rejected.
func (s *session) authenticate(ctx context.Context, login func() error) error {
	return s.locked(ctx, "login", func() error {
		if s.closed.Load() {
			return net.ErrClosed
		}
		if at, ok := s.rejected.Load(s.credential); ok && time.Since(at.(time.Time)) < loginPause {
			return errRejected
		}
		err := login()
		if is[*types.InvalidLogin](err) || rest.IsStatusError(err, http.StatusUnauthorized) {
			s.rejected.Store(s.credential, time.Now())
			return errRejected
		}
		return err
	})
}

// RoundTrip implements soap.RoundTripper. It repeats a request after renewing the session,
// and a query after its connection broke.
func (s *session) RoundTrip(ctx context.Context, req, res soap.HasFault) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var cookies *cookiejar.Jar
	send := func() error {
		reflect.ValueOf(res).Elem().SetZero() // decoding would add to an earlier response
		cookies = s.jar.current.Load()
		err := s.vim.Client.RoundTrip(ctx, req, res)
		if query, ok := res.(*methods.RetrievePropertiesExBody); ok && err == nil {
			return s.checkResult(ctx, query.Res, cookies)
		}
		return err
	}
	err := send()
	switch req.(type) {
	case *methods.RetrievePropertiesExBody, *methods.FindByUuidBody:
		if isConnectionError(err) && ctx.Err() == nil {
			s.vim.CloseIdleConnections()
			err = send()
		}
	}
	if !is[*types.NotAuthenticated](err) {
		return err
	}
	if err := s.login(ctx, cookies); err != nil {
		return err
	}
	return send()
}

// checkResult returns the NotAuthenticated fault that a successful query can hide. Without a
// session, vCenter reports it for each property, and ESXi may just return no objects.
func (s *session) checkResult(ctx context.Context, res *types.RetrievePropertiesExResponse, cookies *cookiejar.Jar) error {
	if res == nil || res.Returnval == nil || len(res.Returnval.Objects) == 0 {
		_, err := methods.GetCurrentTime(ctx, s.vim.Client)
		if s.jar.current.Load() != cookies { // another call has signed in since the query
			return soap.WrapVimFault(&types.NotAuthenticated{})
		}
		return err
	}
	for _, missing := range res.Returnval.Objects[0].MissingSet {
		if f, ok := missing.Fault.Fault.(*types.NotAuthenticated); ok {
			return soap.WrapVimFault(f)
		}
	}
	return nil
}

// keepAlive ignores errors, because the next call of a driver reports them.
func (s *session) keepAlive(ctx context.Context, interval time.Duration) {
	for retry.Pause(ctx, interval) {
		limited, cancel := context.WithTimeout(ctx, queryTimeout)
		_, _ = methods.GetCurrentTime(limited, s)
		if s.rest.SessionID() != "" {
			_, _ = s.rest.Session(limited)
		}
		cancel()
	}
}

func (s *session) close() error {
	s.closed.Store(true)
	s.stopKeepAlive()
	defer s.vim.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	return s.locked(ctx, "login", func() error {
		_, err := methods.Logout(ctx, s.vim.Client, &types.Logout{This: *s.vim.ServiceContent.SessionManager})
		err = ignore[*types.NotAuthenticated](err)
		if s.rest.SessionID() != "" {
			if failed := s.rest.Logout(ctx); !rest.IsStatusError(failed, http.StatusUnauthorized) {
				err = errors.Join(err, failed)
			}
		}
		return err
	})
}

func (s *session) locked(ctx context.Context, key string, f func() error) error {
	return s.locks.Do(ctx, key, f)
}
