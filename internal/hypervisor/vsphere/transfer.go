package vsphere

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/vmware/govmomi/nfc"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/task"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"
	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// leaseRenewal is well below the five minutes after which vSphere ends a silent lease.
const leaseRenewal = 20 * time.Second

const streamVMDK = "application/x-vnd.vmware-streamVmdk"

// endpoint is a file or a disk that can be read or written over HTTPS.
type endpoint struct {
	client *http.Client
	url    *url.URL
	header http.Header
	direct bool // it is on one of vCenter's machines
}

// machineEndpoint trusts the certificate that vCenter reported for a machine, either as PEM or
// as a thumbprint. If it reported none, the system's CAs decide.
func machineEndpoint(u *url.URL, thumbprint, certificate string) endpoint {
	if block, _ := pem.Decode([]byte(certificate)); block != nil {
		thumbprint = soap.ThumbprintSHA256(&x509.Certificate{Raw: block.Bytes})
	}
	config := &tls.Config{}
	if thumbprint != "" {
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(cs tls.ConnectionState) error {
			got := cs.PeerCertificates[0]
			if !strings.EqualFold(thumbprint, soap.ThumbprintSHA256(got)) && !strings.EqualFold(thumbprint, soap.ThumbprintSHA1(got)) {
				return errors.New("its certificate is not the one that vCenter reported")
			}
			return nil
		}
	}
	dialer := &tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTimeout}, Config: config}
	transport := &http.Transport{DialTLSContext: dialer.DialContext, DisableKeepAlives: true}
	return endpoint{client: &http.Client{Transport: transport}, url: u, header: http.Header{}, direct: true}
}

// statusError is an HTTP status that means failure.
type statusError int

func (e statusError) Error() string {
	return fmt.Sprintf("the file transfer failed with status %d %s", int(e), http.StatusText(int(e)))
}

// do sends a request. A size of 0 means that the size of the body is unknown.
func (e endpoint) do(ctx context.Context, method string, body io.Reader, size int64) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, e.url.String(), body)
	if err != nil {
		return nil, err
	}
	req.Header, req.ContentLength = e.header.Clone(), size
	req.Header.Set("Accept-Encoding", "identity")
	res, err := e.client.Do(req)
	switch {
	case err != nil && e.direct: // vCenter itself is reachable
		return nil, model.Errorf(model.CodeHypervisorError, "cannot transfer a file to or from ESXi machine %s: %v", e.url.Host, errors.Unwrap(err)).
			WithAction("check that Pleiad's server can resolve the machine's name and reach its port 443, and that the datastore has room")
	case err != nil:
		return nil, err
	case res.StatusCode >= http.StatusMultipleChoices:
		res.Body.Close()
		return nil, statusError(res.StatusCode)
	}
	return res, nil
}

func (e endpoint) download(ctx context.Context, w io.Writer) error {
	res, err := e.do(ctx, http.MethodGet, nil, 0)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	_, err = io.Copy(w, res.Body)
	return err
}

// upload sends r. The pipe makes sure that nothing reads r after upload has returned.
func (e endpoint) upload(ctx context.Context, method, contentType string, r io.Reader, size int64) error {
	e.header.Set("Content-Type", contentType)
	body, w := io.Pipe()
	var request errgroup.Group
	request.Go(func() error {
		defer body.Close()
		res, err := e.do(ctx, method, body, size)
		if err != nil {
			return err
		}
		return res.Body.Close()
	})
	_, err := io.Copy(w, r)
	w.CloseWithError(err)
	if failed := request.Wait(); err == nil || err == io.ErrClosedPipe {
		return cmp.Or(failed, err)
	}
	return err
}

// transfer passes the disks of a lease to f, and keeps the lease alive meanwhile. If f
// fails, it aborts the lease, which deletes a VM that was being imported.
func (s *session) transfer(ctx context.Context, lease *nfc.Lease, f func(vm reference, disks []endpoint) error) (err error) {
	defer func() {
		if err != nil {
			cleanUp(ctx, func(ctx context.Context) error { return lease.Abort(ctx, nil) })
		}
	}()
	info, err := s.awaitLease(ctx, lease)
	if err != nil {
		return err
	}
	disks, err := leasedDisks(s, info)
	if err != nil {
		return err
	}
	active, stop := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for retry.Pause(active, leaseRenewal) {
			_ = lease.Progress(active, 50) // the transfer fails if the lease is lost
		}
	})
	err = f(info.Entity, disks)
	stop()
	renewing.Wait()
	if err != nil {
		return err
	}
	return lease.Complete(ctx)
}

func (s *session) awaitLease(ctx context.Context, lease *nfc.Lease) (*types.HttpNfcLeaseInfo, error) {
	var state mo.HttpNfcLease
	err := poll(ctx, func() (bool, error) {
		err := s.get(ctx, lease.Reference(), &state, "state", "info", "error")
		return state.State != types.HttpNfcLeaseStateInitializing, err
	})
	switch {
	case err != nil:
		return nil, err
	case state.Error != nil:
		return nil, task.Error{LocalizedMethodFault: state.Error}
	case state.Info == nil:
		return nil, fmt.Errorf("the transfer is in state %s", state.State)
	}
	return state.Info, nil
}

// leasedDisks returns at least one disk, in the order of the VM's devices.
func leasedDisks(s *session, info *types.HttpNfcLeaseInfo) (disks []endpoint, err error) {
	for _, device := range info.DeviceUrl {
		if !isTrue(device.Disk) {
			continue
		}
		disk, err := s.diskEndpoint(device)
		if err != nil {
			return nil, err
		}
		disks = append(disks, disk)
	}
	if len(disks) == 0 {
		return nil, errors.New("the VM has no disk")
	}
	return disks, nil
}

func (s *session) diskEndpoint(disk types.HttpNfcLeaseDeviceUrl) (endpoint, error) {
	u, err := s.vim.ParseURL(disk.Url)
	if err != nil {
		return endpoint{}, err
	}
	if driverkit.WithPort(u.Host, "443") != s.credential.address {
		return machineEndpoint(u, disk.SslThumbprint, disk.SslCertificate), nil
	}
	return endpoint{client: &s.vim.Client.Client, url: u, header: http.Header{}}, nil
}

// export writes the VM's first disk as a stream-optimized VMDK.
func (v *instance) export(ctx context.Context, w io.Writer) error {
	lease, err := v.api.Export(ctx)
	if err != nil {
		return err
	}
	return v.host.transfer(ctx, lease, func(_ reference, disks []endpoint) error { return disks[0].download(ctx, w) })
}

// site is where an image, a helper or a copy is created.
type site struct {
	folder    *object.Folder
	pool      *object.ResourcePool
	machine   *object.HostSystem
	datastore mo.Datastore
}

// withSite passes f a site on a datastore, or on the best one if the name is empty. It removes
// the folder again if f leaves it empty.
func (h *host) withSite(ctx context.Context, datastore string, f func(site) error) error {
	r, err := h.refresh(ctx)
	if err != nil {
		return err
	}
	ds, err := r.datastore(datastore)
	if err != nil {
		return err
	}
	machine, err := h.chooseMachine(r, nil, ds.Self)
	if err != nil {
		return err
	}
	defer cleanUp(ctx, func(ctx context.Context) error { return h.folders.prune(ctx, h.folder, nil) })
	return h.folders.use(ctx, h.folder, nil, func(folder *object.Folder) error {
		return f(site{folder, object.NewResourcePool(h.vim, h.pool.ref), object.NewHostSystem(h.vim, machine), ds})
	})
}

// importVM creates a VM with the disk of an appliance.
func (h *host) importVM(ctx context.Context, at site, m mark, a appliance) (*instance, error) {
	config, err := h.emptyVM(m, at.datastore, a.capacity)
	if err != nil {
		return nil, err
	}
	config.Firmware = a.firmware
	return at.receive(ctx, h, m, config, func(disks []endpoint) error { return disks[0].upload(ctx, http.MethodPost, streamVMDK, a.disk, a.size) })
}

// receive creates a VM, and lets fill write its disks.
func (at site) receive(ctx context.Context, h *host, m mark, config types.VirtualMachineConfigSpec, fill func([]endpoint) error) (*instance, error) {
	lease, err := at.pool.ImportVApp(ctx, &types.VirtualMachineImportSpec{ConfigSpec: config}, at.folder, at.machine)
	if err != nil {
		return nil, err
	}
	var imported reference
	err = h.transfer(ctx, lease, func(vm reference, disks []endpoint) error {
		imported = vm
		return fill(disks)
	})
	if err != nil {
		return nil, err
	}
	return h.claim(ctx, imported, m)
}
