package ironic

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// Deadlines of calls. The caller's deadline applies if it is earlier.
const (
	queryTimeout  = time.Minute // also limits each request of a longer call
	changeTimeout = 10 * time.Minute
	deployTimeout = 2 * time.Hour
	uploadTimeout = 6 * time.Hour
)

var (
	classSetting    = model.HostSetting{Key: "resource-class", Identifies: true, Help: "Resource class of the machines that Pleiad may erase and use"}
	imageURLSetting = model.HostSetting{Key: "image-url", Help: "Where Ironic and its machines download the images (default: http://HOST:8080" + imagePath + ")"}
)

// Connector connects to Ironic.
type Connector struct{}

var _ hypervisor.Inspector = Connector{}

// Describe implements hypervisor.Connector.
func (Connector) Describe() hypervisor.Description {
	return hypervisor.Description{
		ImageFormats: []string{imageFormat}, Unsupported: unsupported, Settings: []model.HostSetting{classSetting, imageURLSetting},
		TrialCost: "overwrite and reboot a free machine, which Ironic then cleans; that can take hours",
	}
}

// Driver is a session with the machines of one resource class.
type Driver struct {
	hypervisor.Minimal
	api             *api
	host            driverkit.Host
	class, imageURL string
	locks           driverkit.Locks // by the ID of a VM or an image
}

var _ hypervisor.Addresser = (*Driver)(nil)

// Connect implements hypervisor.Connector.
func (Connector) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	d, err := connect(ctx, t)
	if err != nil {
		return nil, "", err
	}
	if err := d.checkSettings(); err != nil {
		d.api.close()
		return nil, "", err
	}
	return d, d.api.fingerprint, nil
}

// connect signs in, whatever the settings are.
func connect(ctx context.Context, t hypervisor.Target) (*Driver, error) {
	if strings.HasPrefix(t.Address, "unix:") {
		return nil, model.Errorf(model.CodeHostDriver, "Ironic cannot be reached through a socket").WithAction("give the address of its web server")
	}
	address := driverkit.WithPort(strings.ToLower(t.Address), "443")
	name, _, _ := net.SplitHostPort(address)
	imageURL := cmp.Or(input.Word(t.Metadata[imageURLSetting.Key]), "http://"+net.JoinHostPort(name, "8080")+imagePath)
	d := &Driver{host: driverkit.HostOf(t), class: input.Word(t.Metadata[classSetting.Key]), imageURL: strings.TrimRight(imageURL, "/")}
	return d, d.call(ctx, "open a session", queryTimeout, func(ctx context.Context) error {
		pin, err := driverkit.Confirm(ctx, address, t.Fingerprint, nil)
		if err != nil {
			return err
		}
		if t.Username == "" || t.Password == "" {
			return d.host.Errorf(model.CodeHostUnauthorized, "requires a user name and a password").WithAction("pass them with --username and --password-file")
		}
		if d.api, err = newAPI(address, pin, t.Username, t.Password); err != nil {
			return err
		}
		if err = d.api.signIn(ctx); err != nil {
			d.api.close()
		}
		return err
	})
}

func (d *Driver) checkSettings() error {
	if d.class == "" {
		return model.Errorf(model.CodeHostDriver, "the setting %s is missing", classSetting.Key).
			WithAction("set it to the resource class of the machines that Pleiad may erase and use")
	}
	u, err := url.Parse(d.imageURL)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery+u.Fragment != "" {
		return model.Errorf(model.CodeHostDriver, "the setting %s must be the http or https URL of a directory, without a password", imageURLSetting.Key).
			WithAction("use one such as http://10.0.0.5:8080%s", imagePath)
	}
	return nil
}

// Close implements hypervisor.Driver.
func (d *Driver) Close() error {
	d.api.close()
	return nil
}

// call runs f with a deadline and explains its error.
func (d *Driver) call(ctx context.Context, action string, timeout time.Duration, f func(context.Context) error) error {
	return d.host.Call(ctx, action, timeout, f, func(action string, err error) error { return explain(d.host, action, err) })
}

// change is like call, and holds the lock of the object with that ID.
func (d *Driver) change(ctx context.Context, action, id string, timeout time.Duration, f func(context.Context) error) error {
	return d.call(ctx, action+" "+id, timeout, func(ctx context.Context) error {
		return d.locks.Do(ctx, id, func() error { return f(ctx) })
	})
}
