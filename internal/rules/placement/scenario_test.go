package placement

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

var update = flag.Bool("update", false, "write the decisions to the scripts")

// TestScenarios runs the scripts in testdata. A script has hosts, peers and nodes, a line
// "=>", and the expected decision:
//
//	policy cpu=1 image=0
//	host NAME [zone=Z] [cpu=N] [memory=N] [used=CPU,MEMORY] [disk=STORE[@SHARED]:SIZE[:USED],…] [net=a,b]
//	          [images=a,b] [formats=a,b] [arch=A] [tags=a,b] [state=S] [silent=yes] [vms=N/MAX/LIMIT]
//	          [machines=N] [largest=CPU,MEMORY] [sizes=NAME:CPU:MEMORY[:DISK[:COUNT[:USED]]],…] [quota=yes] [unsupported=a,b]
//	peer LABEL HOST
//	node NAME cpu=N memory=N [disk=N] [net=a,b;c] [image=I] [formats=a,b] [arch=A] [zones=a,b] [not-zones=a,b]
//	          [hosts=a,b] [not-hosts=a,b] [tags=a,b] [store=S] [spread=LABEL] [apart=LABEL] [must-spread=LABEL] [like=L]
//	          [other-disks=N] [needs=a,b]
//	spare NAME hosts=HOST cpu=N memory=N [disk=N] [store=S] [like=L] [size=NAME]
//	yields
//
// Memory and disks are in GB.
func TestScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no scripts: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			input, want, found := strings.Cut(string(text), "=>\n")
			if !found {
				t.Fatal("the script has no line =>")
			}
			got := decide(t, input)
			if *update {
				if err := os.WriteFile(file, []byte(input+"=>\n"+got), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if got != want {
				t.Errorf("got:\n%s\nwant:\n%s", got, want)
			}
		})
	}
}

func decide(t *testing.T, input string) string {
	t.Helper()
	policy := DefaultPolicy
	var hosts []Host
	var request Request
	for scan := bufio.NewScanner(strings.NewReader(input)); scan.Scan(); {
		line, _, _ := strings.Cut(scan.Text(), "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		switch words[0] {
		case "policy":
			for k, v := range pairs(t, words[1:]) {
				switch k {
				case "cpu":
					policy.CPUOvercommit = decimal(t, v)
				case "image":
					policy.ImagePrice = decimal(t, v)
				}
			}
		case "host":
			hosts = append(hosts, parseHost(t, words[1], pairs(t, words[2:])))
		case "peer":
			request.Peers = append(request.Peers, Peer{SpreadBy: words[1], HostID: words[2]})
		case "node":
			request.Nodes = append(request.Nodes, parseNode(t, words[1], pairs(t, words[2:])))
		case "spare":
			options := pairs(t, words[2:])
			size := options["size"]
			delete(options, "size")
			n := parseNode(t, words[1], options)
			request.Spares = append(request.Spares, Spare{ID: n.Name, HostID: n.Hosts[0], Datastore: n.Datastore, Resources: n.Resources, Likeness: n.Likeness, Size: size})
		case "yields":
			request.Yields = true
		default:
			t.Fatalf("unknown line %q", line)
		}
	}
	f := NewFleet(policy)
	for _, h := range hosts {
		f.Set(h)
	}
	places, err := f.Choose(request, nil)
	var refusal *model.Error
	if errors.As(err, &refusal) {
		return fmt.Sprintf("%s: %s\n%s\n", refusal.Code, refusal.Message, refusal.Action)
	} else if err != nil {
		t.Fatalf("got error %v, want a *model.Error", err)
	}
	var out strings.Builder
	for _, p := range places {
		fmt.Fprintf(&out, "%s on %s, datastore %q", p.Node, p.HostID, p.Datastore)
		if p.Size.Name != "" {
			fmt.Fprintf(&out, ", size %s, reserves %s", p.Size.Name, size(p.Resources))
		}
		if p.CopyImage {
			out.WriteString(", copy the image")
		}
		if p.SpareID != "" {
			out.WriteString(", take " + p.SpareID)
		}
		out.WriteString("\n")
	}
	return out.String()
}

func parseHost(t *testing.T, id string, options map[string]string) Host {
	h := Host{ID: id, State: model.HostReady}
	for k, v := range options {
		list := strings.Split(v, ",")
		switch k {
		case "zone":
			h.Zone = v
		case "cpu":
			h.Capacity.MilliCPU = int64(decimal(t, v) * 1000)
		case "memory":
			h.Capacity.Memory = gigabytes(t, v)
		case "used":
			h.Used = model.Capacity{MilliCPU: int64(decimal(t, list[0]) * 1000), Memory: gigabytes(t, list[1])}
		case "disk":
			for _, s := range list {
				part := strings.Split(s+":0", ":")
				name, shared, _ := strings.Cut(part[0], "@")
				h.Datastores = append(h.Datastores, Datastore{Name: name, SharedID: shared, Capacity: gigabytes(t, part[1]), Used: gigabytes(t, part[2])})
			}
		case "net":
			h.Networks = list
		case "images":
			h.Images = list
		case "formats":
			h.Formats = list
		case "arch":
			h.Architecture = v
		case "tags":
			h.Tags = list
		case "state":
			h.State = model.HostState(v)
		case "machines":
			h.Machines = int(decimal(t, v))
		case "largest":
			h.LargestVM = model.Capacity{MilliCPU: int64(decimal(t, list[0]) * 1000), Memory: gigabytes(t, list[1])}
		case "sizes":
			h.SizesUsed = map[string]int{}
			for _, s := range list {
				part := strings.Split(s+":0:0:0", ":")
				resources := model.Capacity{MilliCPU: int64(decimal(t, part[1]) * 1000), Memory: gigabytes(t, part[2]), Disk: gigabytes(t, part[3])}
				h.Sizes = append(h.Sizes, model.MachineSize{Name: part[0], Resources: resources, Count: int(decimal(t, part[4]))})
				h.SizesUsed[part[0]] = int(decimal(t, part[5]))
			}
			h.CPUOvercommit = 1
		case "quota":
			h.Quota, h.CPUOvercommit = true, 1
		case "unsupported":
			h.Unsupported = capabilities(list)
		case "silent":
			h.Silent = v == "yes"
		case "vms":
			part := strings.Split(v, "/")
			h.VMs, h.MaxVMs, h.Limit = int(decimal(t, part[0])), int(decimal(t, part[1])), part[2]
		default:
			t.Fatalf("unknown option %s of a host", k)
		}
	}
	return h
}

func parseNode(t *testing.T, name string, options map[string]string) Node {
	n := Node{Name: name}
	for k, v := range options {
		list := strings.Split(v, ",")
		switch k {
		case "cpu":
			n.Resources.MilliCPU = int64(decimal(t, v) * 1000)
		case "memory":
			n.Resources.Memory = gigabytes(t, v)
		case "disk":
			n.Resources.Disk = gigabytes(t, v)
		case "net":
			for one := range strings.SplitSeq(v, ";") {
				n.Networks = append(n.Networks, strings.Split(one, ","))
			}
		case "image":
			n.Image.ID = v
		case "formats":
			n.Image.Formats = list
		case "arch":
			n.Image.Architecture = v
		case "zones":
			n.Zones = list
		case "not-zones":
			n.NotZones = list
		case "hosts":
			n.Hosts = list
		case "not-hosts":
			n.NotHosts = list
		case "tags":
			n.Tags = list
		case "store":
			n.Datastore = v
		case "spread", "apart", "must-spread":
			n.SpreadBy, n.Apart, n.MustSpread = v, k == "apart", k == "must-spread"
		case "other-disks":
			n.OtherDisks = gigabytes(t, v)
		case "needs":
			n.Needs = capabilities(list)
		case "like":
			n.Likeness = v
		default:
			t.Fatalf("unknown option %s of a node", k)
		}
	}
	return n
}

func capabilities(names []string) (all []model.Capability) {
	for _, name := range names {
		all = append(all, model.Capability(name))
	}
	return all
}

func pairs(t *testing.T, words []string) map[string]string {
	t.Helper()
	m := map[string]string{}
	for _, w := range words {
		k, v, ok := strings.Cut(w, "=")
		if !ok {
			t.Fatalf("%q is not key=value", w)
		}
		m[k] = v
	}
	return m
}

func decimal(t *testing.T, s string) float64 {
	t.Helper()
	v, err := strconv.ParseFloat(s, 64)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func gigabytes(t *testing.T, s string) int64 { return int64(decimal(t, s) * (1 << 30)) }
