package kubernetes

import (
	"bytes"
	"net/netip"

	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	clusterDomain = "cluster.local"
	criSocket     = "unix:///run/containerd/containerd.sock"
	masterTaint   = "node-role.kubernetes.io/control-plane"
)

// Service addresses of the API and DNS, as chosen by kubeadm.
const (
	apiServiceIndex = 1
	dnsServiceIndex = 10
)

// serviceAddress returns the n-th address of the cluster's service range, which Validate
// has checked.
func serviceAddress(c *model.Cluster, n int) netip.Addr {
	p, err := netip.ParsePrefix(c.ServiceCIDR)
	if err != nil {
		return netip.Addr{}
	}
	a := p.Addr()
	for range n {
		a = a.Next()
	}
	return a
}

// The types below contain only the fields of kubeadm's and the kubelet's configuration that
// are set here.

type object = map[string]any

type typeMeta struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
}

type initConfiguration struct {
	typeMeta
	BootstrapTokens  []bootstrapToken `json:"bootstrapTokens"`
	LocalAPIEndpoint struct {
		AdvertiseAddress string `json:"advertiseAddress"`
		BindPort         int    `json:"bindPort"`
	} `json:"localAPIEndpoint"`
	NodeRegistration nodeRegistration `json:"nodeRegistration"`
	SkipPhases       []string         `json:"skipPhases"`
	Timeouts         struct {
		ControlPlaneComponentHealthCheck string `json:"controlPlaneComponentHealthCheck"`
		KubeletHealthCheck               string `json:"kubeletHealthCheck"`
		KubernetesAPICall                string `json:"kubernetesAPICall"`
	} `json:"timeouts"`
}

type bootstrapToken struct {
	TTL string `json:"ttl"`
}

type nodeRegistration struct {
	Name             string     `json:"name"`
	CRISocket        string     `json:"criSocket"`
	ImagePullPolicy  string     `json:"imagePullPolicy"`
	KubeletExtraArgs []argument `json:"kubeletExtraArgs"`
	// Taints must not be omitted: for kubeadm an empty list means no taints, and a missing
	// list its default.
	Taints []model.Taint `json:"taints"`
}

type argument struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

type clusterConfiguration struct {
	typeMeta
	ClusterName          string        `json:"clusterName"`
	KubernetesVersion    string        `json:"kubernetesVersion"`
	ControlPlaneEndpoint string        `json:"controlPlaneEndpoint"`
	EncryptionAlgorithm  string        `json:"encryptionAlgorithm"`
	ImageRepository      string        `json:"imageRepository"`
	APIServer            component     `json:"apiServer,omitzero"`
	ControllerManager    component     `json:"controllerManager"`
	Scheduler            component     `json:"scheduler"`
	Etcd                 etcdConfig    `json:"etcd"`
	Networking           networking    `json:"networking"`
	DNS                  disabledAddOn `json:"dns"`
	Proxy                disabledAddOn `json:"proxy"`
}

// component configures a component of the control plane.
type component struct {
	ExtraArgs    []argument `json:"extraArgs,omitempty"`
	ExtraVolumes []volume   `json:"extraVolumes,omitempty"`
	ExtraEnvs    []argument `json:"extraEnvs,omitempty"`
}

type volume struct {
	Name      string `json:"name"`
	HostPath  string `json:"hostPath"`
	MountPath string `json:"mountPath"`
	ReadOnly  bool   `json:"readOnly,omitempty"`
	PathType  string `json:"pathType"`
}

// etcdConfig has either Local or External.
type etcdConfig struct {
	Local    *localEtcd    `json:"local,omitempty"`
	External *externalEtcd `json:"external,omitempty"`
}

type localEtcd struct {
	DataDir         string `json:"dataDir"`
	ImageRepository string `json:"imageRepository"`
	ImageTag        string `json:"imageTag"`
}

type externalEtcd struct {
	Endpoints []string `json:"endpoints"`
	CAFile    string   `json:"caFile"`
	CertFile  string   `json:"certFile"`
	KeyFile   string   `json:"keyFile"`
}

type networking struct {
	DNSDomain     string `json:"dnsDomain"`
	PodSubnet     string `json:"podSubnet"`
	ServiceSubnet string `json:"serviceSubnet"`
}

// disabledAddOn prevents kubeadm from installing an add-on that Pleiad installs itself.
type disabledAddOn struct {
	Disabled bool `json:"disabled"`
}

type kubeletConfiguration struct {
	typeMeta
	Authentication              kubeletAuthentication `json:"authentication"`
	Authorization               kubeletAuthorization  `json:"authorization"`
	CgroupDriver                string                `json:"cgroupDriver"`
	ClusterDNS                  []string              `json:"clusterDNS"`
	ClusterDomain               string                `json:"clusterDomain"`
	ContainerRuntimeEndpoint    string                `json:"containerRuntimeEndpoint"`
	EvictionHard                map[string]string     `json:"evictionHard"`
	FailCgroupV1                bool                  `json:"failCgroupV1"`
	FailSwapOn                  bool                  `json:"failSwapOn"`
	FeatureGates                map[string]bool       `json:"featureGates"`
	HealthzBindAddress          string                `json:"healthzBindAddress"`
	HealthzPort                 int                   `json:"healthzPort"`
	ImageGCHighThresholdPercent int                   `json:"imageGCHighThresholdPercent"`
	OOMScoreAdj                 int                   `json:"oomScoreAdj"`
	ResolvConf                  string                `json:"resolvConf"`
	RotateCertificates          bool                  `json:"rotateCertificates"`
	StaticPodPath               string                `json:"staticPodPath"`
}

type kubeletAuthentication struct {
	Anonymous struct {
		Enabled bool `json:"enabled"`
	} `json:"anonymous"`
	Webhook struct {
		Enabled bool `json:"enabled"`
	} `json:"webhook"`
	X509 struct {
		ClientCAFile string `json:"clientCAFile"`
	} `json:"x509"`
}

type kubeletAuthorization struct {
	Mode string `json:"mode"`
}

// newKubeletConfiguration returns the configuration of all kubelets. It spells out kubeadm's
// defaults, because workers do not use kubeadm. The other settings are needed in system containers,
// which may have cgroups v1, see the host's swap, share its disk, and cannot lower an OOM score.
// They would leave a virtual machine unprotected, so the node image overrides them at boot (see
// pleiad-node-defaults). ResolvConf is the list of real DNS servers, because the address of
// systemd-resolved's stub would make CoreDNS query itself.
func newKubeletConfiguration(c *model.Cluster) kubeletConfiguration {
	k := kubeletConfiguration{
		typeMeta:                    typeMeta{"kubelet.config.k8s.io/v1beta1", "KubeletConfiguration"},
		Authorization:               kubeletAuthorization{Mode: "Webhook"},
		CgroupDriver:                "cgroupfs",
		ClusterDNS:                  []string{serviceAddress(c, dnsServiceIndex).String()},
		ClusterDomain:               clusterDomain,
		ContainerRuntimeEndpoint:    criSocket,
		EvictionHard:                map[string]string{"memory.available": "50Mi", "nodefs.available": "1%", "imagefs.available": "1%"},
		FeatureGates:                map[string]bool{"KubeletInUserNamespace": true}, // the default since v1.37
		HealthzBindAddress:          "127.0.0.1",
		HealthzPort:                 10248,
		ImageGCHighThresholdPercent: 100,
		ResolvConf:                  "/run/systemd/resolve/resolv.conf",
		RotateCertificates:          true,
		StaticPodPath:               "/etc/kubernetes/manifests",
	}
	k.Authentication.Webhook.Enabled = true
	k.Authentication.X509.ClientCAFile = pkiDir + "/ca.crt"
	return k
}

// initConfig returns the configuration file for kubeadm init. servers are the URLs of
// external etcd nodes, if any.
func initConfig(c *model.Cluster, img images, node *model.VM, address, endpoint netip.Addr, elects bool, servers []string, settings nodeSettings) []byte {
	init := initConfiguration{
		typeMeta: typeMeta{"kubeadm.k8s.io/v1beta4", "InitConfiguration"},
		// kubeadm always creates a token, but nobody uses this one.
		BootstrapTokens: []bootstrapToken{{TTL: "1s"}},
		NodeRegistration: nodeRegistration{
			Name:             node.Name,
			CRISocket:        criSocket,
			ImagePullPolicy:  "Never",
			KubeletExtraArgs: []argument{{"node-ip", address.String()}},
			Taints:           []model.Taint{},
		},
		// For preflight, see the package comment. kubelet-finalize would only restart the
		// kubelet so that it uses the renewable certificate, which it has from the start.
		SkipPhases: []string{"preflight", "kubelet-finalize", "upload-certs", "show-join-command"},
	}
	init.LocalAPIEndpoint.AdvertiseAddress = address.String()
	init.LocalAPIEndpoint.BindPort = apiPort
	// This is kubeadm's default. For the node's whole life, the kubelet kills an API server or an etcd
	// that takes longer to start.
	init.Timeouts.ControlPlaneComponentHealthCheck = "4m0s"
	init.Timeouts.KubeletHealthCheck = "1m0s"
	init.Timeouts.KubernetesAPICall = "2m0s"
	if !c.Converged {
		// kubeadm adds the taint only once. The kubelet needs it for a Node that it creates again.
		taint, r := model.Taint{Key: masterTaint, Effect: "NoSchedule"}, &init.NodeRegistration
		r.Taints, r.KubeletExtraArgs = []model.Taint{taint}, append(r.KubeletExtraArgs, argument{"register-with-taints", taint.String()})
	}

	cluster := clusterConfiguration{
		typeMeta:             typeMeta{"kubeadm.k8s.io/v1beta4", "ClusterConfiguration"},
		ClusterName:          c.InternalName(),
		KubernetesVersion:    img.Version,
		ControlPlaneEndpoint: netip.AddrPortFrom(endpoint, apiPort).String(),
		EncryptionAlgorithm:  "ECDSA-P256",
		ImageRepository:      img.Repository,
		Networking:           networking{DNSDomain: clusterDomain, PodSubnet: c.PodCIDR, ServiceSubnet: c.ServiceCIDR},
		DNS:                  disabledAddOn{true},
		Proxy:                disabledAddOn{true},
	}
	// When it starts, the controller manager creates a service account and a token for each
	// controller, one after the other. With the default limit of 20 calls per second that
	// takes 5 seconds.
	cluster.ControllerManager.ExtraArgs = []argument{{"kube-api-qps", "100"}, {"kube-api-burst", "200"}}
	// A single controller manager or scheduler needs no leader election. If it started
	// before the API server, it would wait seconds for the next attempt.
	if !elects {
		alone := argument{"leader-elect", "false"}
		cluster.ControllerManager.ExtraArgs = append(cluster.ControllerManager.ExtraArgs, alone)
		cluster.Scheduler.ExtraArgs = append(cluster.Scheduler.ExtraArgs, alone)
	}
	if node.Hardened {
		cluster.APIServer = hardenedAPIServer(node)
	}
	cluster.follow(node)
	if hasEtcdNodes(c) {
		cluster.Etcd.External = &externalEtcd{Endpoints: servers, CAFile: pkiDir + "/etcd/ca.crt",
			CertFile: pkiDir + "/apiserver-etcd-client.crt", KeyFile: pkiDir + "/apiserver-etcd-client.key"}
		// The cluster may only access its own prefix. Etcd removes old revisions itself,
		// because that affects all clusters that use it.
		cluster.APIServer.ExtraArgs = append(cluster.APIServer.ExtraArgs,
			argument{"etcd-prefix", "/clusters/" + c.ID}, argument{"etcd-compaction-interval", "0"})
	} else {
		cluster.Etcd.Local = &localEtcd{DataDir: "/var/lib/etcd", ImageRepository: img.EtcdRepository, ImageTag: img.EtcdTag}
	}
	cluster.addKeys(c.Keys)
	settings.tune(&cluster.APIServer, kubesettings.APIServerFlags)
	settings.tune(&cluster.ControllerManager, kubesettings.ControllerManagerFlags)
	settings.tune(&cluster.Scheduler, kubesettings.SchedulerFlags)

	return bytes.Join([][]byte{mustJSON(init), mustJSON(cluster), mustJSON(newKubeletConfiguration(c))}, []byte("---\n"))
}

// joinConfiguration is the configuration for kubeadm's phase that joins etcd.
type joinConfiguration struct {
	typeMeta
	Discovery struct {
		File struct {
			KubeConfigPath string `json:"kubeConfigPath"`
		} `json:"file"`
	} `json:"discovery"`
	NodeRegistration nodeRegistration `json:"nodeRegistration"`
	ControlPlane     struct {
		LocalAPIEndpoint struct {
			AdvertiseAddress string `json:"advertiseAddress"`
			BindPort         int    `json:"bindPort"`
		} `json:"localAPIEndpoint"`
	} `json:"controlPlane"`
}

// joinConfig returns the configuration file for kubeadm join. It uses the administrator's
// kubeconfig, so there is nothing to discover.
func joinConfig(node string, address netip.Addr) []byte {
	join := joinConfiguration{
		typeMeta:         typeMeta{"kubeadm.k8s.io/v1beta4", "JoinConfiguration"},
		NodeRegistration: nodeRegistration{Name: node, CRISocket: criSocket, ImagePullPolicy: "Never", KubeletExtraArgs: []argument{}, Taints: []model.Taint{}},
	}
	join.Discovery.File.KubeConfigPath = adminConf
	join.ControlPlane.LocalAPIEndpoint.AdvertiseAddress = address.String()
	join.ControlPlane.LocalAPIEndpoint.BindPort = apiPort
	return mustJSON(join)
}

// networkConfig returns the CNI configuration of the pod network. Since CNI version 1.1.0
// the runtime asks the plugins whether they are ready, and flannel's plugin is not ready
// before it has a subnet. So no node is Ready too early, not even after a reboot. A pod
// that started too early would fail and be retried only after many seconds.
func networkConfig() []byte {
	return mustJSON(object{
		"cniVersion": "1.1.0",
		"name":       "cbr0",
		"plugins": []object{
			{"type": "flannel", "delegate": object{"hairpinMode": true, "isDefaultGateway": true}},
			{"type": "portmap", "capabilities": object{"portMappings": true}},
		},
	})
}
