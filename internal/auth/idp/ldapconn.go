package idp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/pleiad/pleiad/internal/model"
)

// bindPause is how long a server leaves the directory alone after it has refused the service
// account. Directories lock an account after a few wrong passwords.
const bindPause = 15 * time.Minute

var errBindRefused = errors.New("the directory refused bindDn and bindPassword")

// serviceAccount is the state of Pleiad's own account in a directory.
type serviceAccount struct {
	// turn admits one bind at a time, so that a burst of renewals costs one wrong password.
	turn        chan struct{}
	pausedUntil atomic.Int64 // Unix seconds
}

// open returns a connection to the first server that answers, bound as the service account. It
// fails once ctx has ended. ctx must have a deadline.
func (l *LDAP) open(ctx context.Context) (*ldap.Conn, error) {
	deadline, _ := ctx.Deadline()
	patience := time.Until(deadline)
	if len(l.servers) > 1 {
		patience /= time.Duration(len(l.servers) + 1) // one share is for the searches
	}
	var failures []error
	for first, n := int(l.preferred.Load()), 0; n < len(l.servers); n++ {
		i := (first + n) % len(l.servers)
		conn, err := l.openServer(ctx, l.servers[i], patience)
		if err == nil {
			l.preferred.Store(int32(i))
			return conn, nil
		}
		if failures = append(failures, err); errors.Is(err, errBindRefused) {
			break
		}
	}
	return nil, errors.Join(failures...)
}

// openServer is like open for one server, which must accept the bind within patience.
func (l *LDAP) openServer(ctx context.Context, server *url.URL, patience time.Duration) (*ldap.Conn, error) {
	ctx, abandon := context.WithCancelCause(ctx)
	defer time.AfterFunc(patience, func() { abandon(errors.New("the server does not answer")) }).Stop()
	conn, err := l.connect(ctx, server)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", server, cmp.Or(context.Cause(ctx), err))
	}
	if err := l.bindAsService(ctx, conn); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("bind to %s as %s: %w", server, l.BindDN, cmp.Or(context.Cause(ctx), err))
	}
	return conn, nil
}

// connect returns an encrypted connection that fails once ctx has ended.
func (l *LDAP) connect(ctx context.Context, server *url.URL) (*ldap.Conn, error) {
	direct, port := server.Scheme == "ldaps", ldap.DefaultLdapPort
	if direct {
		port = ldap.DefaultLdapsPort
	}
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(server.Hostname(), cmp.Or(server.Port(), port)))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = socket.Close() })
	stream, config := socket, l.tls.Clone()
	config.ServerName = server.Hostname()
	if direct {
		secure := tls.Client(socket, config)
		if err := secure.HandshakeContext(ctx); err != nil {
			return nil, err
		}
		stream = secure
	}
	conn := ldap.NewConn(stream, direct)
	conn.SetTimeout(timeout)
	conn.Start()
	if !direct {
		if err := conn.StartTLS(config); err != nil {
			_ = conn.Close()
			return nil, err
		}
	}
	return conn, nil
}

func (l *LDAP) bindAsService(ctx context.Context, conn *ldap.Conn) error {
	select {
	case l.service.turn <- struct{}{}:
		defer func() { <-l.service.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if until := time.Unix(l.service.pausedUntil.Load(), 0); l.now().Before(until) {
		return fmt.Errorf("%w; to keep the account from being locked, the next attempt is at %s, or after a reload",
			errBindRefused, until.UTC().Format("15:04:05 MST"))
	}
	err := conn.Bind(l.BindDN, l.BindPassword)
	if ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultConstraintViolation) {
		l.service.pausedUntil.Store(l.now().Add(bindPause).Unix())
		return fmt.Errorf("%w: %w", errBindRefused, err)
	}
	return err
}

// isRefusedBind reports whether a password is wrong. Some directories report locked and disabled
// accounts with the other two codes.
func isRefusedBind(err error) bool {
	return ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultConstraintViolation, ldap.LDAPResultUnwillingToPerform)
}

// Check tries each server. It ends a pause, because an administrator may have mended the account.
func (l *LDAP) Check(ctx context.Context) []model.Finding {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	l.service.pausedUntil.Store(0)
	findings := make([]model.Finding, len(l.servers))
	var checks sync.WaitGroup
	for i, server := range l.servers {
		checks.Go(func() { findings[i] = l.checkServer(ctx, server) })
	}
	checks.Wait()
	return findings
}

func (l *LDAP) checkServer(ctx context.Context, server *url.URL) model.Finding {
	failure := func(err error, action string) model.Finding {
		return model.Finding{Check: "connection", Severity: model.SeverityError, Message: err.Error(), Action: action}
	}
	conn, err := l.openServer(ctx, server, timeout/2)
	if errors.Is(err, errBindRefused) {
		return failure(err, "check bindDn and bindPassword, and that the account is not locked")
	} else if err != nil {
		return failure(err, "check url and ca")
	}
	defer conn.Close()
	for _, base := range []string{l.UserBase, l.GroupBase} {
		if _, err := conn.Search(&ldap.SearchRequest{BaseDN: base, Filter: "(objectClass=*)", Attributes: []string{"1.1"}}); err != nil {
			return failure(fmt.Errorf("read %s at %s: %w", base, server, err), "check userBase and groupBase")
		}
	}
	return model.Finding{Check: "connection", Severity: model.SeverityOK, Message: server.String()}
}
