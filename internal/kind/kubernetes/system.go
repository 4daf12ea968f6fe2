package kubernetes

import (
	"bytes"
	"embed"
	"fmt"
	"net/netip"
	"strings"
	"text/template"

	"github.com/pleiad/pleiad/internal/kind"
)

//go:embed manifests/*.yaml
var manifestFiles embed.FS

var manifests = template.Must(template.New("").Option("missingkey=error").ParseFS(manifestFiles, "manifests/*.yaml"))

// systemManifests are applied in this order: what a node needs to be Ready comes first.
var systemManifests = []string{"flannel.yaml", "kube-proxy.yaml", "network-policy.yaml", "coredns.yaml", "roles.yaml"}

// systemValues are the values for the templates in manifests.
type systemValues struct {
	images
	PodCIDR      string
	DNSAddress   netip.Addr
	DNSReplicas  int
	Domain       string
	Upstream     string
	EndpointURL  string
	EndpointHost string
	EndpointPort int
}

// renderSystem returns the manifests of the network, kube-proxy, DNS and users' roles in one YAML stream.
func renderSystem(v kind.View, img images, endpoint netip.Addr) []byte {
	values := systemValues{
		images:       img,
		PodCIDR:      v.Cluster.PodCIDR,
		DNSAddress:   serviceAddress(v.Cluster, dnsServiceIndex),
		DNSReplicas:  min(2, v.Cluster.ControlPlane.Count+generalWorkers(v.Cluster)),
		Domain:       clusterDomain,
		Upstream:     "/etc/resolv.conf", // the node's own DNS servers
		EndpointURL:  endpointURL(endpoint),
		EndpointHost: endpoint.String(),
		EndpointPort: apiPort,
	}
	if v.Subnet != nil && len(v.Subnet.DNS) > 0 {
		values.Upstream = strings.Join(v.Subnet.DNS, " ")
	}
	var out bytes.Buffer
	for i, name := range systemManifests {
		if i > 0 {
			out.WriteString("---\n")
		}
		// The templates are part of the program and the values are plain, so an error is a
		// bug that the package's tests find.
		if err := manifests.ExecuteTemplate(&out, name, values); err != nil {
			panic(fmt.Sprintf("rendering %s: %v", name, err))
		}
	}
	return out.Bytes()
}
