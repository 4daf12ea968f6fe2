package spec

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/image"
	"github.com/moby/moby/api/types/volume"

	"github.com/pleiad/pleiad/internal/model"
)

func order(t *testing.T, request string) (*Order, error) {
	t.Helper()
	r := container.CreateRequest{Config: &container.Config{Image: "app"}}
	if err := json.Unmarshal([]byte(request), &r); err != nil {
		t.Fatal(err)
	}
	var img image.InspectResponse
	if err := json.Unmarshal([]byte(`{"Id":"sha256:1","Config":{"ExposedPorts":{"80/tcp":{}},"Labels":{"a":"image","b":"image"}}}`), &img); err != nil {
		t.Fatal(err)
	}
	return NewOrder("my_web", r, &img)
}

func TestOrder(t *testing.T) {
	o, err := order(t, `{"Labels":{"a":"own"},"HostConfig":{"NetworkMode":"shop","NanoCpus":1500000000,"Memory":1048576,"Dns":["192.0.2.1"],
		"Binds":["z:/z:ro","data:/data","/anonymous"],"Mounts":[{"Type":"tmpfs","Target":"/t"},{"Type":"volume","Source":"`+strings.Repeat("a", 64)+`","Target":"/old"}],
		"Sysctls":{"net.core.somaxconn":"9","kernel.shmmax":"1"},
		"PortBindings":{"53/udp":[{}],"81/tcp":[{"HostPort":"8000-8010"}],"82/tcp":[{"HostIp":"127.0.0.1","HostPort":"82"}]}},
		"NetworkingConfig":{"EndpointsConfig":{"shop":{"Aliases":["www"],"Links":["db:sql"]}}}}`)
	if err != nil {
		t.Fatal(err)
	}
	if err := o.Inherit(func(string) bool { return false }); err != nil {
		t.Fatal(err)
	}
	want := Container{
		Name: "my_web", Hostname: "my-web", Image: "app", ImageID: "sha256:1", Labels: map[string]string{"a": "own", "b": "image"}, Volumes: []string{"data", "z"},
		NetworkMode: "shop", Networks: []Membership{{Network: "shop", Aliases: []string{"www"}, Links: []string{"db:sql"}}}, DNS: []string{"192.0.2.1"},
		Ports: []Port{{"tcp", 80, 0}, {"tcp", 82, 0}, {"tcp", 81, 8000}, {"udp", 53, 53}}, Sysctls: map[string]string{"net.core.somaxconn": "9"},
	}
	if diff := gocmp.Diff(want, o.Container); diff != "" {
		t.Errorf("got another record (-want +got):\n%s", diff)
	}
	if o.Size != (model.Capacity{MilliCPU: 1500, Memory: 1 << 20}) || len(o.Warnings) != 1 {
		t.Errorf("got the size %+v and the warnings %q, want 1.5 CPUs, 1 MiB and one about /old", o.Size, o.Warnings)
	}
	if h := o.Engine.HostConfig; o.Engine.Image != "sha256:1" || !h.NetworkMode.IsHost() || h.PortBindings != nil || len(h.Sysctls) != 1 || h.DNS[0] != resolver {
		t.Errorf("got %+v for the Engine, want the machine's network and resolver", h)
	}
}

// Names, ports and sysctls end up in the machine's files, where a line break would start a rule.
func TestRefusedOrders(t *testing.T) {
	for host, want := range map[string]string{
		`"Binds":["/etc:/etc"]`:                                              "use a volume",
		`"Binds":["C:\\data:/data"]`:                                         "use a volume",
		`"Mounts":[{"Type":"bind","Source":"/x"}]`:                           "use a volume",
		`"Binds":["../x:/x"]`:                                                "invalid volume name",
		`"VolumeDriver":"nfs"`:                                               "leave out the driver",
		`"NetworkMode":"container:db"`:                                       "one network",
		`"PidMode":"container:db"`:                                           "docker exec",
		`"VolumesFrom":["db"]`:                                               "with -v",
		`"Links":["db:db"]`:                                                  "docker network create",
		`"Sysctls":{"net.a":"1\nkernel.b=2"}`:                                "invalid sysctl",
		`"PortBindings":{"80/tcp accept":[{}]}`:                              "invalid port",
		`"PortBindings":{"80":[{"HostPort":"1e3"}]}`:                         "invalid host port",
		`"PortBindings":{"80":[{"HostIp":"192.0.2.1"}]}`:                     "leave out the address",
		`"PortBindings":{"80":[{"HostPort":"81"}],"81":[{}]}`:                "published twice",
		`},"Hostname":"a b","X":{`:                                           "invalid host name",
		`},"NetworkingConfig":{"EndpointsConfig":{"n":{"Aliases":["a\nb"]}}`: "invalid alias name",
		`},"NetworkingConfig":{"EndpointsConfig":{"n":{"IPAMConfig":{"IPv4Address":"192.0.2.1"}}}`: "by its name",
	} {
		if _, err := order(t, `{"HostConfig":{`+host+`}}`); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want an error with %q", host, err, want)
		}
	}
}

func TestDiskOf(t *testing.T) {
	for size, want := range map[string]int{"5": 5, " 20 GiB": 20, "1T": 1024, "0": 0, "-1": 0, "500m": 0, "99999": 0} {
		d, err := DiskOf(volume.CreateRequest{Name: "1_Data.", DriverOpts: map[string]string{"Size": size}})
		if (err != nil) != (want == 0) || err == nil && (d.CapacityGB != want || d.Name != "x1-data") {
			t.Errorf("%q: got %+v, %v; want %d GB, or an error for 0", size, d, err, want)
		}
	}
}

func TestChooseFlavor(t *testing.T) {
	flavor := func(name string, cpu, mib int64, warm bool) Flavor {
		return Flavor{name, model.Capacity{MilliCPU: cpu * 1000, Memory: mib << 20}, warm}
	}
	cold := []Flavor{flavor("large", 8, 8192, false), flavor("dust", 1, 128, false), flavor("small", 1, 1024, false), flavor("medium", 2, 4096, false)}
	warm := append([]Flavor{flavor("warm", 2, 2048, true), flavor("huge", 64, 65536, true)}, cold...)
	for _, tt := range []struct {
		of       []Flavor
		cpu, mib int64
		want     string
	}{
		{cold, 0, 0, "small"}, {cold, 0, 768, "small"}, {cold, 0, 769, "medium"}, {cold, 3, 0, "large"}, {cold, 9, 0, ""},
		{warm, 0, 0, "warm"}, {warm, 0, 3000, "medium"},
	} {
		if got, err := ChooseFlavor(tt.of, flavor("", tt.cpu, tt.mib, false).Size); got != tt.want || (err != nil) != (got == "") {
			t.Errorf("%d CPUs and %d MiB: got %q, %v; want %q", tt.cpu, tt.mib, got, err, tt.want)
		}
	}
}

func TestNetworkFiles(t *testing.T) {
	member := func(name, address string, in ...Membership) Member {
		return Member{&Container{MachineID: name, Name: name, Hostname: name, Networks: in}, model.VMNetwork{IPAddress: address}}
	}
	web := member("web", "192.0.2.1", Membership{NetworkID: "front", Links: []string{"db:sql"}})
	web.Ports = []Port{{"tcp", 9, 0}, {"tcp", 80, 8080}, {"tcp", 81, 9}, {"udp", 53, 53}}
	all := []Member{
		web, member("db", "192.0.2.2", Membership{NetworkID: "front", Aliases: []string{"store"}}, Membership{NetworkID: "back", Aliases: []string{"secret"}}),
		member("stranger", "192.0.2.3", Membership{NetworkID: "back"}), member("booting", "", Membership{NetworkID: "front"}),
	}
	var got string
	for _, f := range NetworkSteps(web, all)[0].Files {
		got += strings.ReplaceAll(string(f.Content), " inet pleiad-container", "")
	}
	const want = `add element peers { 192.0.2.2 }
add rule redirects tcp dport 8080 dnat ip to 192.0.2.1:80
add rule redirects ip saddr != @peers tcp dport 9 dnat ip to 192.0.2.1:81
add rule input udp dport 53 accept
192.0.2.1 web
192.0.2.1 web
192.0.2.2 db store sql
server=127.0.0.53
`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestFilters(t *testing.T) {
	c := &Container{ID: "abc123", Name: "web", Labels: map[string]string{"a": "1", "b": ""}, Volumes: []string{"data"}, NetworkMode: "default"}
	for text, want := range map[string]bool{
		``: true, `{"label":["a=1","b"]}`: true, `{"label":{"a=1":true,"c":true}}`: false, `{"label":{"a=":true}}`: false, `{"label!":["a"]}`: false,
		`{"name":["^/web$","db"]}`: true, `{"name":["("]}`: false, `{"id":["abc"],"volume":["data"]}`: true, `{"id":["bc"]}`: false, `{"network":["bridge"]}`: true,
	} {
		if f, err := ParseFilters(text, "label", "label!", "name", "id", "volume", "network"); err != nil || c.Meets(f) != want {
			t.Errorf("%s: got %v, %v; want a match: %t", text, f, err, want)
		}
	}
	for _, text := range []string{`{"colour":["red"]}`, `[]`, `{`} {
		if _, err := ParseFilters(text, "label"); err == nil {
			t.Errorf("%s: got no error, want an invalid filter", text)
		}
	}
}
