package devbox

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"io"
	"net/netip"
	"os"
	"text/template"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
)

//go:embed devbox.yaml.tmpl
var descriptionText string

var descriptionParts = template.Must(template.New("").Parse(descriptionText))

// description is the file devbox.yaml, from which the devbox sets itself up.
type description struct {
	*Options
	Hosts       []hostLogin
	First, Last netip.Addr
	Image       nodeImage

	parts []string
	// fresh is set until the server has all that clusters need. Later, Up must not undo what the user has changed.
	fresh bool
}

// KubernetesWorkers is the default number of workers in a Kubernetes cluster.
const KubernetesWorkers = 2

type hostLogin struct{ Address, TokenFile string }

func (o *Options) describe(ctx context.Context, daemons []*lxdhost.Daemon, image nodeImage) (*description, error) {
	images, err := o.list(ctx, "image", "list")
	if err != nil {
		return nil, err
	}
	d := &description{Options: o, Image: image, parts: []string{"set", "base"}, fresh: len(images) == 0}
	d.First, d.Last, _, _ = lxdhost.Config{Address: o.Address}.Ranges()
	for i, daemon := range daemons {
		if err := d.addHost(ctx, i, daemon); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// WorkerCount returns the number of workers, or nil if the cluster's type decides.
func (d *description) WorkerCount() *int {
	if d.Workers == nil && d.Image.IsKubernetes() {
		return new(KubernetesWorkers)
	}

	return d.Workers
}

// addHost lets the server connect to the first host over its socket, and to the others as if they were remote.
func (d *description) addHost(ctx context.Context, i int, daemon *lxdhost.Daemon) error {
	if i == 0 {
		d.Hosts = append(d.Hosts, hostLogin{Address: "unix:" + daemon.Socket})
		return nil
	}
	file := fmt.Sprint("trust-token-", i)
	d.Hosts = append(d.Hosts, hostLogin{daemon.HTTPSAddress, file})
	if _, err := os.Stat(d.path(file)); err == nil && !d.fresh {
		return nil
	}
	token, err := daemon.TrustToken(ctx, "pleiad")
	if err != nil {
		return err
	}
	return os.WriteFile(d.path(file), []byte(token), 0o600)
}

// add adds a part to the file, and applies it if its objects are missing.
func (d *description) add(ctx context.Context, part string, missing bool) error {
	d.parts = append(d.parts, part)
	file := d.path("devbox.yaml")
	if err := d.write(file, d.parts...); err != nil || !missing {
		return err
	}
	if !d.fresh {
		file = d.path(part + ".yaml")
		if err := d.write(file, "set", part); err != nil {
			return err
		}
	}
	if err := d.run(ctx, "apply", "-f", file); err != nil {
		return err
	}
	d.fresh = false

	// A devbox is for trying things out by hand, which must not count as drift.
	return d.quiet(ctx, io.Discard, "apply", "--forget", "-f", file)
}

func (d *description) write(file string, parts ...string) error {
	var text bytes.Buffer
	for _, part := range parts {
		if err := descriptionParts.ExecuteTemplate(&text, part, d); err != nil {
			return err
		}
	}
	return os.WriteFile(file, text.Bytes(), 0o600)
}
