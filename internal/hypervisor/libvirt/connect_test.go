package libvirt

import (
	"crypto/tls"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

func refused(t *testing.T, target hypervisor.Target, code model.Code, text string) {
	t.Helper()
	_, _, err := Connector{}.Connect(t.Context(), target)
	fails(t, err, code, text)
	if target.Password != "" && mentions(err, target.Password) {
		t.Errorf("the error contains the password: %v", err)
	}
}

func testTLS(t *testing.T, l *lab) {
	target := l.target()
	target.Address = "qemu+tls://" + l.Address + "/system"
	refused(t, target, model.CodeHostCertificate, "unknown certificate: its SHA-256 is "+l.Fingerprint)
	target.Fingerprint = strings.Repeat("ab", 32)
	refused(t, target, model.CodeHostCertificate, "unexpected certificate: its SHA-256 is "+l.Fingerprint)
	target.Fingerprint = l.Fingerprint
	refused(t, target, model.CodeHostUnauthorized, "pleiad host credentials ca")
	l.Shell(t, `echo 'tls_allowed_dn_list = ["CN=pleiad"]' >>/etc/libvirt/libvirtd.conf`)
	l.Trust(t, l.authority(t))
	open(t, target)

	// Nodes have certificates of the installation's authority. Even one with our name is useless.
	node := l.issue(t)
	pair, err := tls.X509KeyPair(node.Certificate, node.Key)
	must(t, err)
	conn, err := tls.Dial("tcp", l.Address+":16514", &tls.Config{
		InsecureSkipVerify:   true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil },
	})
	must(t, err)
	defer conn.Close()
	if _, err := conn.Read(make([]byte, 1)); err == nil {
		t.Error("the daemon accepted the certificate of a node")
	}
}

func testSSH(t *testing.T, l *lab) {
	signer, err := ssh.ParsePrivateKey(l.client.Key)
	must(t, err)
	const password = "correct horse"
	address, fingerprint := l.StartSSH(t, password, string(ssh.MarshalAuthorizedKey(signer.PublicKey())))
	target := l.target()
	target.Address, target.Password = address, password
	refused(t, target, model.CodeHostCertificate, "unknown SSH key: its SHA-256 is "+fingerprint)
	target.Fingerprint = strings.Repeat("ab", 32)
	refused(t, target, model.CodeHostCertificate, "unexpected SSH key")
	if log := l.Shell(t, "cat /var/log/sshd"); strings.Contains(log, "password") {
		t.Errorf("sshd got a password before its key was confirmed:\n%s", log)
	}
	target.Fingerprint = fingerprint
	open(t, target)
	contains(t, l.Shell(t, "cat /var/log/sshd"), "Accepted password")
	target.Password = "hunter2"
	refused(t, target, model.CodeHostUnauthorized, "check the user name and the password")

	target.Password = ""
	d := open(t, target)
	boot(t, d, create(t, d, l.spec(t, d)))
	target.Key = l.issue(t).Key
	refused(t, target, model.CodeHostUnauthorized, "pleiad host credentials ssh-key")
	target.Password = string(l.client.Key)
	open(t, target)
	target.Address += "?socket=/run/nothing"
	refused(t, target, model.CodeHostUnreachable, "/run/nothing")
}

func TestConnectToOtherServer(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	target := hypervisor.Target{Address: "unix:" + socket}
	refused(t, target, model.CodeHostUnreachable, "no such file")

	listener, err := net.Listen("unix", socket)
	must(t, err)
	var server sync.WaitGroup
	defer server.Wait()
	defer listener.Close()
	server.Go(func() {
		if conn, err := listener.Accept(); err == nil {
			defer conn.Close()
			_, _ = io.WriteString(conn, "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n")
			_, _ = io.Copy(io.Discard, conn)
		}
	})
	refused(t, target, model.CodeHostDriver, "does not answer like libvirt")
}
