package ec2

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/lab"
	"github.com/pleiad/pleiad/test/lxdimage"
)

const bridge, datacenter, gateway = "plvpc0", "plvpc1", "100.96.0.1"

// guest is what stands in for an instance.
type guest struct{ id, mac, address string }

// guests runs something for each instance, and routes floating addresses as the cloud is told to.
type guests struct {
	t    *testing.T
	boot func(guest) error
	// order carries out a request about an instance that has booted.
	order func(action string, g guest) error
	// volume, if it is set, carries out the creation, attachment or detachment of a volume.
	volume func(r request, answer []byte) error

	userData   sync.Map         // by address
	interfaces map[string]guest // by the ID of the interface, and of its instance
}

// serveMetadata starts the metadata service on the gateway, and writes metadata.conf, which tells an agent its address.
func (c *cloud) serveMetadata(t *testing.T, g *guests) {
	const token = "session"
	mux := http.NewServeMux()
	mux.HandleFunc("PUT /latest/api/token", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, token) })
	mux.HandleFunc("GET /latest/user-data", func(w http.ResponseWriter, r *http.Request) {
		address, _, _ := net.SplitHostPort(r.RemoteAddr)
		if data, known := g.userData.Load(address); known && r.Header.Get("X-aws-ec2-metadata-token") == token {
			_, _ = w.Write(data.([]byte))
		} else {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", gateway+":0")
	lab.Check(t, err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: mux}}
	server.Start()
	t.Cleanup(server.Close)
	lab.Check(t, os.WriteFile(filepath.Join(c.Dir, "metadata.conf"), []byte("[Service]\nEnvironment=AWS_EC2_METADATA_SERVICE_ENDPOINT="+server.URL+"\n"), 0o644))
	g.t, g.interfaces = t, map[string]guest{}
	c.locked(func() { c.changed = g.follow })
}

func (g *guests) follow(r request, answer []byte) {
	var err error
	to := g.interfaces[r.form.Get("NetworkInterfaceId")]
	switch r.action {
	case "ec2:CreateNetworkInterface":
		g.interfaces[element(answer, "networkInterfaceId")] = guest{mac: element(answer, "macAddress"), address: element(answer, "privateIpAddress")}
	case "ec2:RunInstances":
		next := g.interfaces[r.form.Get("NetworkInterface.1.NetworkInterfaceId")]
		for i := 1; next.id == ""; i++ {
			if tag := fmt.Sprint("TagSpecification.1.Tag.", i); r.form.Get(tag+".Key") == "pleiad-id" {
				next.id = r.form.Get(tag + ".Value")
			}
		}
		data, _ := base64.StdEncoding.DecodeString(r.form.Get("UserData"))
		g.userData.Store(next.address, data)
		g.interfaces[element(answer, "instanceId")] = next
		err = g.boot(next)
	case "ec2:StartInstances", "ec2:StopInstances", "ec2:TerminateInstances":
		err = g.order(r.form.Get("Action"), g.interfaces[r.form.Get("InstanceId.1")])
	case "ec2:CreateVolume", "ec2:AttachVolume", "ec2:DetachVolume":
		if g.volume != nil {
			err = g.volume(r, answer)
		}
	case "ec2:CreateRoute", "ec2:ReplaceRoute":
		err = g.route("replace", r.form.Get("DestinationCidrBlock"), "via", to.address)
	case "ec2:AssignPrivateIpAddresses":
		err = g.route("replace", r.form.Get("PrivateIpAddress.1"), "via", to.address)
	case "ec2:DeleteRoute":
		err = g.route("delete", r.form.Get("DestinationCidrBlock"))
	}
	if err != nil {
		g.t.Errorf("%s: %v", r.action, err)
	}
}

func (g *guests) route(args ...string) error {
	return exec.CommandContext(g.t.Context(), "ip", append([]string{"route"}, args...)...).Run()
}

// runContainers starts a container for each instance, which has nothing but DHCP and the metadata service to go by.
// It returns the socket of their LXD.
func (c *cloud) runContainers(t *testing.T, image, kubectl string) string {
	dir, err := os.MkdirTemp("/var/tmp", "plvpc") // LXD's sockets need a short path
	lab.Check(t, err)
	c.Render(t, "vpc.sh")
	t.Cleanup(func() {
		lab.Check(t, errors.Join(lxdhost.Down(context.Background(), dir, nil), os.RemoveAll(dir)))
		c.Shell(t, "sh vpc.sh down $1 $2", bridge, datacenter)
	})
	ctx := t.Context()
	daemon, err := lxdhost.Up(ctx, lxdhost.Config{Kind: "lxd", Dir: dir, Bridge: bridge, CreateBridge: true, Address: netip.MustParsePrefix(gateway + "/15"), Nodes: true}, nil)
	lab.Check(t, err)
	c.Shell(t, "sh vpc.sh up $1 $2", bridge, datacenter)
	containers, _, err := lxd.Connector{}.Connect(ctx, hypervisor.Target{Address: "unix:" + daemon.Socket})
	lab.Check(t, err)
	api := lxdapi.Unix(daemon.Socket)
	t.Cleanup(func() { api.Close(); lab.Check(t, containers.Close()) })
	lab.Check(t, lxdimage.Load(ctx, containers, image, kubectl))

	isolate := func(i *lxdapi.InstancePut) bool {
		i.Config["security.devlxd"], i.Devices["eth0"]["security.port_isolation"] = "false", "true"
		i.Devices["metadata"] = map[string]string{"type": "disk", "source": filepath.Join(c.Dir, "metadata.conf"), "path": "/etc/systemd/system/pleiad-agent.service.d/metadata.conf"}
		return true
	}
	c.serveMetadata(t, &guests{
		boot: func(g guest) error {
			spec := hypervisor.VMSpec{ID: g.id, ImageID: lxdimage.ID, Node: true, Networks: []model.VMNetwork{{Network: bridge, MACAddress: g.mac, IPAddress: g.address}}}
			if _, err := containers.CreateVM(ctx, spec); err != nil {
				return err
			}
			if err := lxdapi.Update(ctx, api, lxdapi.Path("instances", "pleiad-"+g.id), isolate); err != nil {
				return err
			}
			return containers.StartVM(ctx, g.id)
		},
		order: func(action string, g guest) error {
			switch action {
			case "StartInstances":
				return containers.StartVM(ctx, g.id)
			case "StopInstances":
				return containers.StopVM(ctx, g.id, 0)
			}
			return containers.DeleteVM(ctx, g.id)
		},
	})
	c.Values["LXD_DIR"] = filepath.Dir(daemon.Socket)
	return daemon.Socket
}
