package libvirt

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

const dialTimeout = 15 * time.Second

// keepAlive notices a dead host within a minute, and keeps idle connections open in firewalls.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 10 * time.Second, Count: 4}

// dialer opens authenticated connections to a daemon.
type dialer struct {
	address
	target hypervisor.Target
	host   driverkit.Host
	pin    *driverkit.Pin
}

func (d dialer) dial(ctx context.Context) (*wire, error) {
	network := net.Dialer{Timeout: dialTimeout, KeepAliveConfig: keepAlive}
	if d.transport == overSocket {
		conn, err := d.dialSocket(ctx, network.DialContext)
		if errors.Is(err, fs.ErrPermission) {
			return nil, d.denied(err).WithAction("add the user that runs the Pleiad server to the group libvirt")
		}
		if err != nil {
			return nil, err
		}
		return newWire(conn, conn), nil
	}
	tcp, err := network.DialContext(ctx, "tcp", d.hostPort)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { tcp.Close() })()
	secure := d.startTLS
	if d.transport == overSSH {
		secure = d.startSSH
	}
	conn, err := secure(ctx, tcp)
	if err != nil {
		tcp.Close()
		return nil, err
	}
	return newWire(conn, tcp), nil
}

func (d dialer) dialSocket(ctx context.Context, dial func(context.Context, string, string) (net.Conn, error)) (net.Conn, error) {
	var cause error
	for _, socket := range d.sockets {
		conn, err := dial(ctx, "unix", socket)
		if err == nil {
			return conn, nil
		}
		if cause == nil || errors.Is(err, fs.ErrPermission) {
			cause = err
		}
	}
	return nil, cause
}

// verify never trusts a host on first use, because the user data of VMs contains secrets.
func (d dialer) verify(noun string, raw []byte) error {
	if d.target.Fingerprint == "" {
		return driverkit.Unconfirmed(noun, raw)
	}
	return d.pin.Check(noun, raw)
}

func (d dialer) denied(cause any) *model.Error {
	return d.host.Errorf(model.CodeHostUnauthorized, "denies access: %v", cause)
}

func (d dialer) startTLS(ctx context.Context, tcp net.Conn) (net.Conn, error) {
	ours, _, err := pki.HostAuthority(pki.Pair{Certificate: d.target.Certificate, Key: d.target.Key})
	if err != nil {
		return nil, fmt.Errorf("create our client certificate: %w", err)
	}
	config, err := d.pin.TLSConfig(ours.Certificate, ours.Key)
	if err != nil {
		return nil, err
	}
	config.VerifyConnection = func(cs tls.ConnectionState) error { return d.verify("certificate", cs.PeerCertificates[0].Raw) }
	// Without any certificate, the daemon would end the handshake with an error that explains nothing.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &config.Certificates[0], nil }
	conn := tls.Client(tcp, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	// The daemon sends one byte if it accepts the certificate, and otherwise hangs up.
	var verdict [1]byte
	if _, err := io.ReadFull(conn, verdict[:]); err != nil {
		return nil, d.denied("it does not trust Pleiad's certificate").
			WithAction("append the output of 'pleiad host credentials ca' to /etc/pki/CA/cacert.pem on the host, check tls_allowed_dn_list, and restart libvirtd")
	}
	if verdict[0] != 1 {
		return nil, errProtocol
	}
	return conn, nil
}

// hostKeyAlgorithms has a fixed order, so that an update of the library does not select
// another key than the pinned one.
var hostKeyAlgorithms = []string{
	ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256,
}

// startSSH forwards the daemon's socket, so the account needs no shell.
func (d dialer) startSSH(ctx context.Context, tcp net.Conn) (net.Conn, error) {
	user := cmp.Or(d.target.Username, d.user, "root")
	method, advice, err := d.sshCredential(user)
	if err != nil {
		return nil, err
	}
	session, channels, requests, err := ssh.NewClientConn(tcp, d.hostPort, &ssh.ClientConfig{
		User: user, Auth: []ssh.AuthMethod{method}, HostKeyAlgorithms: hostKeyAlgorithms,
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error { return d.verify("SSH key", key.Marshal()) },
	})
	if mentions(err, "unable to authenticate") {
		return nil, d.denied("it rejected the SSH login of "+user).WithAction("%s", advice)
	}
	if err != nil {
		return nil, err
	}
	conn, err := d.dialSocket(ctx, ssh.NewClient(session, channels, requests).DialContext)
	if err != nil {
		return nil, d.host.Unreachable("open "+strings.Join(d.sockets, " or "), err).
			WithAction("check that libvirtd is running, that %s is in the group libvirt, that sshd allows forwarding, and that SELinux lets sshd open the socket (ausearch -m avc -ts recent); or connect with TLS", user)
	}
	return conn, nil
}

// sshCredential returns how to sign in, and what to do if the host refuses. The password may
// be a private key. Without a password, Pleiad uses its own key.
func (d dialer) sshCredential(user string) (method ssh.AuthMethod, advice string, err error) {
	key, public := d.target.Key, "the output of 'pleiad host credentials ssh-key'"
	if password := d.target.Password; strings.Contains(password, "PRIVATE KEY-----") {
		key, public = []byte(password), "the public key"
	} else if password != "" {
		return ssh.Password(password), "check the user name and the password, or omit the password to use Pleiad's own key", nil
	}
	signer, err := ssh.ParsePrivateKey(key)
	if err != nil {
		return nil, "", model.Errorf(model.CodeHostUnauthorized, "cannot use the private key for host %s: %v", d.host.Name, err).
			WithAction("pass a key without a passphrase, or omit it to use Pleiad's own key")
	}
	return ssh.PublicKeys(signer), fmt.Sprintf("add %s to ~%s/.ssh/authorized_keys on the host", public, user), nil
}
