package lxd_test

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/model"
)

// TestOnTheHost checks what the operator of a host sees of the driver's work. The second
// host uses the bridge of the first.
func TestOnTheHost(t *testing.T) {
	t.Parallel()
	image := lxdtest.BuildImage(t)
	first := lxdtest.StartHost(t, "100.64.215.1/24")
	second := lxdtest.StartSecond(t, first)
	ensured := hypervisor.Image{ID: uuid.NewString(), Name: "tiny", SHA256: image.SHA256}
	drivers := map[string]hypervisor.Driver{}
	for name, h := range map[string]lxdtest.Host{"first": first, "second": second} {
		drivers[name] = connect(t, hypervisor.Target{Address: "unix:" + h.Socket})
		if err := drivers[name].EnsureImage(t.Context(), ensured, func() (hypervisor.Payload, error) { return payload(image), nil }); err != nil {
			t.Fatal(err)
		}
	}
	create := func(t *testing.T, host string, change func(*hypervisor.VMSpec)) hypervisor.VMSpec {
		t.Helper()
		spec := hypervisor.VMSpec{
			ID: uuid.NewString(), Name: "demo-worker-1", ImageID: ensured.ID, Owner: "here",
			Networks: []model.VMNetwork{{Network: first.Config.Bridge, MACAddress: "02:00:00:00:d7:01", IPAddress: "100.64.215.30", Prefix: 24}},
		}
		change(&spec)
		t.Cleanup(func() {
			if err := drivers[host].DeleteVM(context.Background(), spec.ID); err != nil {
				t.Error(err)
			}
		})
		if _, err := drivers[host].CreateVM(t.Context(), spec); err != nil {
			t.Fatal(err)
		}
		return spec
	}
	instance := func(t *testing.T, h lxdtest.Host, id string) lxdapi.Instance {
		t.Helper()
		return get[lxdapi.Instance](t, operator(t, h), lxdapi.Path("instances", "pleiad-"+id))
	}

	t.Run("invalid user data is refused for good, and not repeated", func(t *testing.T) {
		_, err := drivers["first"].CreateVM(t.Context(), hypervisor.VMSpec{
			ID: uuid.NewString(), Name: "typo", ImageID: ensured.ID, Owner: "here", UserData: []byte("#cloud-config\npassword: *hunter2\n"),
		})
		if got := model.AsError(err); got.Code != model.CodeUnsupported || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want Unsupported without the password", err)
		}
	})

	t.Run("a VM has tags, limits and no other settings", func(t *testing.T) {
		spec := create(t, "first", func(s *hypervisor.VMSpec) {
			s.Resources = model.Capacity{MilliCPU: 1500, Memory: 128 << 20, Disk: 512 << 20}
			s.Tags = map[string]string{"cluster": "demo"}
			s.UserData = []byte("#cloud-config\n")
		})
		inst := instance(t, first, spec.ID)
		got := maps.Clone(inst.Config)
		maps.DeleteFunc(got, func(k, _ string) bool { return strings.HasPrefix(k, "volatile.") || strings.HasPrefix(k, "image.") })
		want := map[string]string{
			"user.pleiad.id": spec.ID, "user.pleiad.name": "demo-worker-1", "user.pleiad.owner": "here", "user.pleiad.made": "true",
			"user.pleiad.address": "100.64.215.30", "user.pleiad.tag.cluster": "demo", "cloud-init.user-data": "#cloud-config\n",
			"cloud-init.network-config": `{"ethernets":{"eth0":{"dhcp4":false,"addresses":["100.64.215.30/24"]}},"version":2}`,
			"limits.cpu":                "2", "limits.cpu.allowance": "150ms/100ms", "limits.memory": "134217728B",
			"boot.autostart": "false", "raw.lxc": "lxc.uts.name = demo-worker-1\nlxc.net.0.ipv4.address = 100.64.215.30/24",
		}
		if !maps.Equal(got, want) {
			t.Errorf("got config %v, want %v", got, want)
		}
		if len(inst.Profiles) != 0 || len(inst.Devices) != 2 || inst.Devices["root"]["size"] != "536870912B" {
			t.Errorf("got profiles %v and devices %v, want no profiles, and eth0 and a root of 512 MiB", inst.Profiles, inst.Devices)
		}
		eth0 := map[string]string{"type": "nic", "name": "eth0", "network": first.Config.Bridge, "hwaddr": "02:00:00:00:d7:01", "ipv4.address": "100.64.215.30"}
		if !maps.Equal(inst.Devices["eth0"], eth0) {
			t.Errorf("eth0 is %v, want %v", inst.Devices["eth0"], eth0)
		}
		if err := drivers["first"].StartVM(t.Context(), spec.ID); err != nil {
			t.Fatal(err)
		}
		waitUntil(t, "the VM reports its host name", func() bool {
			text, err := drivers["first"].ConsoleTail(t.Context(), spec.ID, 4096)
			return err == nil && strings.Contains(text, "up as demo-worker-1")
		})
	})

	t.Run("a node can run containers", func(t *testing.T) {
		spec := create(t, "first", func(s *hypervisor.VMSpec) { s.Node = true; s.Resources.MilliCPU = 2000 })
		inst := instance(t, first, spec.ID)
		if inst.Config["security.privileged"] != "" || inst.Config["security.nesting"] != "true" || len(inst.Devices) != 2 {
			t.Errorf("got config %v and devices %v, want an unprivileged container with nesting, root and eth0", inst.Config, inst.Devices)
		}
		if inst.Config["limits.cpu"] != "2" || inst.Config["limits.cpu.allowance"] != "" {
			t.Errorf("got config %v, want limits.cpu 2 and no allowance", inst.Config)
		}
	})

	t.Run("a VM can use only its own addresses", func(t *testing.T) {
		testFilters(t, first, drivers["first"], func(change func(*hypervisor.VMSpec)) hypervisor.VMSpec { return create(t, "first", change) })
	})
	t.Run("files on a disk keep their owners", func(t *testing.T) { testOwners(t, first, second, create) })
	t.Run("only allowed sources reach a VM", func(t *testing.T) {
		testSources(t, first, drivers["first"], func(change func(*hypervisor.VMSpec)) hypervisor.VMSpec { return create(t, "first", change) })
	})
	t.Run("networks are separate", func(t *testing.T) { testNetworks(t, first) })
	t.Run("the host can be checked", func(t *testing.T) { testInspect(t, first) })

	t.Run("images and disks for virtual machines", func(t *testing.T) {
		testWithoutQEMU(t, first, image, create(t, "first", func(*hypervisor.VMSpec) {}).ID)
	})

	t.Run("a second host on the same bridge", func(t *testing.T) {
		facts, err := drivers["second"].Facts(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(strings.Join(facts.Networks, " "), first.Config.Bridge) {
			t.Errorf("got networks %v, want %s among them", facts.Networks, first.Config.Bridge)
		}
		spec := create(t, "second", func(*hypervisor.VMSpec) {})
		eth0 := instance(t, second, spec.ID).Devices["eth0"]
		if want := map[string]string{"type": "nic", "name": "eth0", "nictype": "bridged", "parent": first.Config.Bridge, "hwaddr": "02:00:00:00:d7:01"}; !maps.Equal(eth0, want) {
			t.Errorf("eth0 is %v, want %v", eth0, want)
		}
		if err := drivers["second"].StartVM(t.Context(), spec.ID); err != nil {
			t.Fatal(err)
		}
		waitUntil(t, "the VM has its address, although no DHCP server knows it", func() bool {
			vm, err := drivers["second"].VM(t.Context(), spec.ID)
			return err == nil && slices.Equal(vm.Addresses, []string{"100.64.215.30"})
		})
		if _, err := drivers["first"].VM(t.Context(), spec.ID); !errors.Is(err, hypervisor.ErrNotFound) {
			t.Errorf("got error %v for a VM of the second host, want %v", err, hypervisor.ErrNotFound)
		}
	})

	t.Run("an incomplete VM is replaced", func(t *testing.T) {
		id := uuid.NewString()
		createEmpty(t, operator(t, first), "pleiad-"+id, map[string]string{"user.pleiad.id": id, "user.pleiad.owner": "here"})
		spec := create(t, "first", func(s *hypervisor.VMSpec) { s.ID = id })
		if inst := instance(t, first, spec.ID); inst.Config["user.pleiad.made"] != "true" || len(inst.Devices) != 2 {
			t.Errorf("got %+v, want a complete instance", inst)
		}
		if err := drivers["first"].StartVM(t.Context(), id); err != nil {
			t.Error(err)
		}
	})

	t.Run("an instance that only has a name like ours is not touched", func(t *testing.T) {
		id := uuid.NewString()
		c := operator(t, first)
		createEmpty(t, c, "pleiad-"+id, nil)
		d := drivers["first"]
		if _, err := d.VM(t.Context(), id); !errors.Is(err, hypervisor.ErrNotFound) {
			t.Errorf("look up: got error %v, want %v", err, hypervisor.ErrNotFound)
		}
		if _, err := d.CreateVM(t.Context(), hypervisor.VMSpec{ID: id, ImageID: ensured.ID}); !errors.Is(err, model.ErrorOf(model.CodeHypervisorError)) {
			t.Errorf("create: got error %v, want %s", err, model.CodeHypervisorError)
		}
		if err := d.StartVM(t.Context(), id); !errors.Is(err, hypervisor.ErrNotFound) {
			t.Errorf("start: got error %v, want %v", err, hypervisor.ErrNotFound)
		}
		if err := d.DeleteVM(t.Context(), id); err != nil {
			t.Errorf("delete: %v", err)
		}
		if inst := instance(t, first, id); inst.Config["user.pleiad.id"] != "" {
			t.Errorf("got config %v, want no ID of ours", inst.Config)
		}
	})

	t.Run("a failed start returns LXC's reason", func(t *testing.T) {
		spec := create(t, "first", func(s *hypervisor.VMSpec) { s.Name = "broken" })
		must(t, operator(t, first), http.MethodPatch, lxdapi.Path("instances", "pleiad-"+spec.ID),
			map[string]any{"config": map[string]string{"raw.lxc": "lxc.init.cmd = /no/such/program"}})
		err := drivers["first"].StartVM(t.Context(), spec.ID)
		var e *model.Error
		if !errors.As(err, &e) || e.Code != model.CodeHypervisorError || !strings.Contains(e.Data["log"], "/no/such/program") ||
			!strings.Contains(e.Message, "/no/such/program") || strings.Contains(e.Message, "forkstart") {
			t.Errorf("got error %v with data %v, want LXC's reason instead of LXD's command line", err, e.Data)
		}
		// After a failed start, LXD is busy with the instance for a while but lists no operation.
		if err := drivers["first"].DeleteVM(t.Context(), spec.ID); err != nil {
			t.Errorf("delete: %v", err)
		}
	})

	t.Run("an image without properties does not crash LXD", func(t *testing.T) {
		var file bytes.Buffer
		w := tar.NewWriter(&file)
		files := fstest.MapFS{"metadata.yaml": {Data: []byte("architecture: x86_64\ncreation_date: 1\n")}, "rootfs/empty": {}}
		if err := errors.Join(w.AddFS(files), w.Close()); err != nil {
			t.Fatal(err)
		}
		bare := hypervisor.Image{ID: uuid.NewString(), Name: "bare"}
		err := drivers["first"].EnsureImage(t.Context(), bare, func() (hypervisor.Payload, error) {
			return hypervisor.Payload{Parts: map[string]hypervisor.Part{"lxd-unified": {Reader: &file, Size: int64(file.Len())}}}, nil
		})
		if err := errors.Join(err, drivers["first"].DeleteImage(t.Context(), bare.ID)); err != nil {
			t.Fatal(err)
		}
		if images := get[[]lxdapi.Image](t, operator(t, first), lxdapi.Path("images")+"?recursion=1"); len(images) != 1 {
			t.Errorf("got images %+v after the deletion, want only the first", images)
		}
	})

	t.Run("an image of the operator is used and kept", func(t *testing.T) {
		c := operator(t, second)
		images := get[[]lxdapi.Image](t, c, lxdapi.Path("images")+"?recursion=1")
		if len(images) != 1 || len(images[0].Aliases) != 1 {
			t.Fatalf("got images %+v, want one with one alias", images)
		}
		// Without our property and alias, the image looks as if the operator had imported it.
		path := lxdapi.Path("images", images[0].Fingerprint)
		must(t, c, http.MethodPut, path, map[string]any{"properties": map[string]string{}})
		must(t, c, http.MethodDelete, lxdapi.Path("images", "aliases", images[0].Aliases[0].Name), nil)
		d := drivers["second"]
		if err := d.EnsureImage(t.Context(), ensured, func() (hypervisor.Payload, error) { return payload(image), nil }); err != nil {
			t.Fatal(err)
		}
		if err := d.DeleteImage(t.Context(), ensured.ID); err != nil {
			t.Fatal(err)
		}
		if kept := get[lxdapi.Image](t, c, path); len(kept.Aliases) != 0 {
			t.Errorf("got aliases %+v, want none", kept.Aliases)
		}
	})
}

func waitUntil(t *testing.T, condition string, cond func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for !cond() {
		select {
		case <-ctx.Done():
			t.Fatalf("timed out after a minute waiting until %s", condition)
		case <-tick.C:
		}
	}
}
