package kubernetes

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"text/template"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

//go:embed manifests/*.yaml
var manifestFiles embed.FS

var manifests = template.Must(template.New("").Option("missingkey=zero").ParseFS(manifestFiles, "manifests/*.yaml"))

// systemManifests are applied in this order: what a node needs to be Ready comes first.
var (
	systemManifests         = []string{"flannel.yaml", "kube-proxy.yaml", "network-policy.yaml", "coredns.yaml", "roles.yaml"}
	manifestsWithoutFlannel = []string{"kube-proxy.yaml", "coredns.yaml", "roles.yaml"}
)

const documentSeparator = "---\n"

// systemValues are the values for the templates in manifests.
type systemValues struct {
	images
	// OwnNetwork is set if users install the network of the pods.
	OwnNetwork bool
	PodCIDR    string
	DNSAddress netip.Addr
	// DNSReplicas is 0 if a user has set their number.
	DNSReplicas  int
	Domain       string
	Upstream     string
	EndpointURL  string
	EndpointHost string
	EndpointPort int
	// PodsReachEndpoint is false for the inner endpoint, which only the node's own network has.
	PodsReachEndpoint bool
	// Zones has each zone before those that contain it, because CoreDNS takes the first that matches.
	Zones  []string
	Egress model.Egress
	// Resources replace the defaults of a workload, by its name, as JSON.
	Resources map[string]string
}

func newSystemValues(v *kind.View, img images) systemValues {
	endpoint := v.Addresses[kind.EndpointAddress]
	values := systemValues{
		images:       img,
		OwnNetwork:   !hasFlannel(v.Cluster),
		PodCIDR:      v.Cluster.PodCIDR,
		DNSAddress:   serviceAddress(v.Cluster, dnsServiceIndex),
		DNSReplicas:  min(2, v.Cluster.ControlPlane.Count+generalWorkers(v.Cluster)),
		Domain:       clusterDomain,
		Upstream:     "/etc/resolv.conf", // the node's own DNS servers
		EndpointURL:  endpointURL(endpoint),
		EndpointHost: endpoint.String(),
		EndpointPort: apiPort,
		Egress:       v.Egress,
		Zones:        slices.SortedFunc(maps.Keys(v.Egress.DNSZones), longestFirst),
	}
	values.PodsReachEndpoint = endpoint != model.InnerEndpoint
	if v.Subnet != nil && len(v.Subnet.DNS) > 0 {
		values.Upstream = strings.Join(v.Subnet.DNS, " ")
	}
	return values
}

func longestFirst(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a, b)) }

// render returns the manifests of the network, kube-proxy, DNS and users' roles in one YAML stream.
func (values systemValues) render() []byte {
	var out bytes.Buffer
	names := systemManifests
	if values.OwnNetwork {
		names = manifestsWithoutFlannel
	}
	for i, name := range names {
		if i > 0 {
			out.WriteString(documentSeparator)
		}
		// The templates are part of the program and the values are plain, so an error is a
		// bug that the package's tests find.
		if err := manifests.ExecuteTemplate(&out, name, values); err != nil {
			panic(fmt.Sprintf("rendering %s: %v", name, err))
		}
	}
	return out.Bytes()
}

// systemObject is one document of the manifests.
type systemObject struct {
	// id is the object's kind and name, e.g. Deployment/coredns.
	id string
	// reference has only the lines that identify the object.
	reference string
	manifest  string
}

// objects returns the documents of the manifests. Each starts with its type and its metadata.
func (values systemValues) objects() []systemObject {
	var objects []systemObject
	for manifest := range strings.SplitSeq(string(values.render()), documentSeparator) {
		reference, _, _ := strings.Cut(manifest[strings.Index(manifest, "apiVersion:"):], "  labels:\n")
		field := func(name string) string {
			_, rest, _ := strings.Cut(reference, "\n"+name+": ")
			value, _, _ := strings.Cut(rest, "\n")
			return value
		}
		objects = append(objects, systemObject{id: field("kind") + "/" + field("  name"), reference: reference, manifest: manifest})
	}
	return objects
}
