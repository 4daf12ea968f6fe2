package vsphere

import (
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/vmware/govmomi/vim25/types"
	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
)

func TestSessions(t *testing.T) {
	l := startLab(t, vspheretest.Options{Clusters: 2, Machines: 1})
	const first, second = "cluster=DC0_C0", "cluster=DC0_C1"

	l.run("hosts share a session until the last one closes", func(l *lab) {
		logins, drivers := l.count("Login"), make([]*Driver, 10)
		var group errgroup.Group
		for i := range drivers {
			group.Go(func() (err error) {
				drivers[i], err = l.tryConnect(l.target([]string{first, second}[i%2]))
				return err
			})
		}
		l.ok(group.Wait())
		must(l.connector.Inspect(l.ctx, l.target(first, "storage-policy="+vspheretest.Policy)))
		for _, d := range drivers {
			l.ok(d.loginREST(l.ctx))
			l.equal("logins, SOAP and REST sessions", []int{logins(), l.Sessions(), l.TaggingSessions()}, []int{1, 1, 1})
			l.ok(d.Close())
			l.ok(d.Close())
		}
		_, err := drivers[0].Facts(l.ctx)
		l.refused(err, model.CodeHostUnreachable)
		_, err = l.tryConnect(l.target("cluster=missing"))
		l.refused(err, model.CodeHypervisorError)
		l.equal("sessions", l.Sessions()+l.TaggingSessions(), 0)
	})

	l.run("an idle session is kept alive", func(l *lab) {
		l.connector.keepAlive = 10 * time.Millisecond
		l.ok(l.connect(first).loginREST(l.ctx))
		soapCalls, restCalls := l.count("CurrentTime"), l.count("REST")
		l.waitFor("keep-alive requests", func() bool { return soapCalls() > 1 && restCalls() > 1 })
	})

	l.run("a wrong password is sent once", func(l *lab) {
		l.connect(first) // its session must not admit another password
		wrong, logins := l.target(first), l.count("Login")
		wrong.Password = "wrong"
		for range 3 {
			_, err := l.tryConnect(wrong)
			l.refused(err, model.CodeHostUnauthorized, "user name or password")
		}
		l.equal("logins", logins(), 1)
		_, err := l.connector.Inspect(l.ctx, wrong)
		l.refused(err, model.CodeHostUnauthorized)
		l.equal("logins after the operator's check", logins(), 2)
	})

	l.run("a password that became invalid is retried after a pause", func(l *lab) {
		d := l.connect(first)
		l.ExpireSessions()
		l.Inject("Login", vspheretest.Fault{Error: &types.InvalidLogin{}})
		for range 2 {
			_, err := d.Facts(l.ctx)
			l.refused(err, model.CodeHostUnauthorized, "host update")
		}
		l.connector.rejected.Store(d.credential, time.Now().Add(-loginPause))
		must(d.Facts(l.ctx))
	})

	l.run("an account without a role is refused", func(l *lab) {
		l.Inject("Login", vspheretest.Fault{Error: &types.NoPermission{}})
		_, err := l.tryConnect(l.target(first))
		l.refused(err, model.CodeHostUnauthorized, "no permissions")
	})

	l.run("nothing is sent before the certificate is confirmed", func(l *lab) {
		target, requests := l.target(first), l.count("")
		l.connector.roots = x509.NewCertPool()
		for _, target.Fingerprint = range []string{"", strings.Repeat("ab", 32)} {
			_, err := l.tryConnect(target)
			l.refused(err, model.CodeHostCertificate)
			l.equal("fingerprint", model.AsError(err).Data["fingerprint"], l.Fingerprint())
			l.connector.roots.AddCert(l.Certificate()) // does not override a fingerprint
		}
		l.equal("requests", requests(), 0)
		target.Fingerprint = ""
		l.equal("fingerprint with a trusted CA", must(l.tryConnect(target)).credential.fingerprint, l.Fingerprint())
	})

	l.run("a renewed certificate must be accepted", func(l *lab) {
		old, spec := l.connect(first), l.spec("survivor")
		l.ok(old.EnsureImage(l.ctx, l.image, tinyOVA))
		l.ok(l.tryCreate(old, spec))
		renewed := must(l.RenewCertificate())
		_, err := old.Facts(l.ctx)
		l.refused(err, model.CodeHostCertificate, "pleiad host update ID --fingerprint "+renewed)
		l.ok(l.ready(first).DeleteVM(l.ctx, spec.ID))
	})

	l.run("other servers are refused", func(l *lab) {
		for status, want := range map[int]model.Code{200: model.CodeHostDriver, 404: model.CodeHostDriver, 503: model.CodeHostUnreachable} {
			other := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				io.Copy(io.Discard, r.Body)
				http.Error(w, "<html/>", status)
			}))
			l.Cleanup(other.Close)
			target := l.Target()
			target.Address, target.Fingerprint = other.Listener.Addr().String(), pki.Fingerprint(other.Certificate().Raw)
			_, err := l.tryConnect(target)
			l.refused(err, want)
		}
	})

	l.run("a machine must have the certificate that vCenter reported", func(l *lab) {
		get := func(thumbprint, certificate string) error {
			_, err := machineEndpoint(&url.URL{Scheme: "https", Host: l.Address()}, thumbprint, certificate).do(l.ctx, http.MethodGet, nil, 0)
			return err
		}
		l.refused(get("AB:CD", ""), model.CodeHypervisorError, "not the one that vCenter reported")
		text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: l.Certificate().Raw})
		l.equal("with the right certificate", get("", string(text)), statusError(http.StatusNotFound))
	})
}
