package lxd_test

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/conformance"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/model"
)

func TestConformanceUnix(t *testing.T) {
	t.Parallel()
	image := lxdtest.BuildImage(t)
	host := lxdtest.StartHost(t, "100.64.210.1/24")
	conformance.Run(t, func(t *testing.T) conformance.Fixture {
		target := hypervisor.Target{Address: "unix:" + host.Socket}
		return fixture(t, host, image, connect(t, target), connect(t, target))
	})
}

func TestConformanceHTTPS(t *testing.T) {
	t.Parallel()
	image := lxdtest.BuildImage(t)
	host := lxdtest.StartHost(t, "100.64.211.1/24")
	conformance.Run(t, func(t *testing.T) conformance.Fixture {
		return fixture(t, host, image, connect(t, newTarget(t, host)), connect(t, newTarget(t, host)))
	})
}

// newTarget returns a target with a new certificate and a trust token for it.
func newTarget(t *testing.T, host lxdtest.Host) hypervisor.Target {
	t.Helper()
	token, err := host.TrustToken(t.Context(), "test-"+uuid.NewString()) // LXD 6 wants unique names
	if err != nil {
		t.Fatal(err)
	}
	cert, key := newCertificate(t)
	return hypervisor.Target{Address: host.HTTPSAddress, Fingerprint: host.Fingerprint, Certificate: cert, Key: key, Password: token}
}

func connect(t *testing.T, target hypervisor.Target) hypervisor.Driver {
	t.Helper()
	d, _, err := lxd.Connector{}.Connect(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

func fixture(t *testing.T, host lxdtest.Host, image lxdtest.Image, driver, other hypervisor.Driver) conformance.Fixture {
	prefix := host.Config.Address.Masked().Addr().As4()
	return conformance.Fixture{
		Copier: lxd.Connector{},
		Driver: driver, Other: other, Datastore: host.Pool,
		Open: func() (hypervisor.Payload, error) { return payload(image), nil },
		Network: func(i int) model.VMNetwork {
			return model.VMNetwork{
				Network:    host.Config.Bridge,
				MACAddress: fmt.Sprintf("02:00:00:00:%02x:%02x", prefix[2], i+1),
				IPAddress:  fmt.Sprintf("%d.%d.%d.%d", prefix[0], prefix[1], prefix[2], 20+i),
				Prefix:     24,
			}
		},
		Foreign: func(t *testing.T) func(t *testing.T) { return foreign(t, host) },
		Images: func(t *testing.T) int {
			images, err := lxdapi.List[lxdapi.Image](t.Context(), operator(t, host), lxdapi.Path("images"))
			if err != nil {
				t.Fatal(err)
			}
			return len(images)
		},
	}
}

func payload(image lxdtest.Image) hypervisor.Payload {
	part := func(b []byte) hypervisor.Part {
		return hypervisor.Part{Reader: bytes.NewReader(b), Size: int64(len(b))}
	}
	return hypervisor.Payload{Parts: map[string]hypervisor.Part{"lxd-metadata": part(image.Metadata), "lxd-squashfs": part(image.Squashfs)}}
}

// operator returns a client that acts as the host's operator.
func operator(t *testing.T, host lxdtest.Host) *lxdapi.Client {
	t.Helper()
	c := lxdapi.Unix(host.Socket)
	t.Cleanup(c.Close)
	return c
}

// must sends a request that has to succeed.
func must(t *testing.T, c *lxdapi.Client, method, path string, body any) {
	t.Helper()
	if _, err := c.Do(t.Context(), method, path, body); err != nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}
}

// get reads an object that has to exist.
func get[T any](t *testing.T, c *lxdapi.Client, path string) (object T) {
	t.Helper()
	if err := c.Get(t.Context(), path, &object); err != nil {
		t.Fatalf("get %s: %v", path, err)
	}
	return object
}

// createEmpty creates an instance without content, as an operator could by hand.
func createEmpty(t *testing.T, c *lxdapi.Client, name string, config map[string]string) {
	t.Helper()
	post := lxdapi.NewInstance{Name: name, Type: "container", Source: lxdapi.InstanceSource{Type: "none"}}
	post.Config = config
	must(t, c, http.MethodPost, lxdapi.Path("instances"), post)
}

// foreign creates two instances that look like ours but are not: one has only our name
// prefix, the other has an ID of ours under another name. It returns a check that they
// are unchanged.
func foreign(t *testing.T, host lxdtest.Host) func(t *testing.T) {
	t.Helper()
	c := operator(t, host)
	createEmpty(t, c, "pleiad-of-somebody", nil)
	createEmpty(t, c, "copied", map[string]string{"user.pleiad.id": "0b6b9e3e-0000-4000-8000-000000000000", "user.pleiad.made": "true"})
	look := func(t *testing.T) string {
		instances, err := lxdapi.List[lxdapi.Instance](t.Context(), c, lxdapi.Path("instances"))
		if err != nil {
			t.Fatal(err)
		}
		var lines []string
		for _, i := range instances {
			if i.Name == "copied" || i.Name == "pleiad-of-somebody" {
				lines = append(lines, fmt.Sprintf("%s %d %v %v", i.Name, i.StatusCode, i.Config, i.Devices))
			}
		}
		slices.Sort(lines)
		return strings.Join(lines, "\n")
	}
	before := look(t)
	if strings.Count(before, "\n") != 1 {
		t.Fatalf("got instances\n%s\nwant the two that were just created", before)
	}
	return func(t *testing.T) {
		t.Helper()
		if after := look(t); after != before {
			t.Errorf("the driver changed instances that are not ours from\n%s\nto\n%s", before, after)
		}
	}
}
