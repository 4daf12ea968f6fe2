// Package kubesettings describes and reads the settings of Kubernetes clusters.
//
// It refuses what is wrong in every release of Kubernetes, and what Pleiad relies on. Whether a flag, a
// feature gate or a sysctl exists depends on the image, so the nodes check that before they take one.
//
// The package is pure.
package kubesettings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

// Names of the settings that other packages mention.
const (
	MaxPods                = "maxPods"
	KubeletFlags           = "kubeletFlags"
	Sysctls                = "sysctls"
	FeatureGates           = "featureGates"
	APIServerFlags         = "apiServerFlags"
	ControllerManagerFlags = "controllerManagerFlags"
	SchedulerFlags         = "schedulerFlags"
	APINames               = "apiNames"
	Endpoint               = "endpoint"
)

// scope says which nodes a setting applies to.
type scope int

const (
	ofPool         scope = iota // all nodes with a kubelet, unless their pool has its own value
	ofKubelets                  // all nodes with a kubelet
	ofControlPlane              // the control plane nodes
	ofCluster                   // no node keeps a value of its own
)

type setting struct {
	model.ClusterSetting
	scope scope
	// read's error completes a sentence that starts with the setting's name.
	read func(s *Settings, text string) error
}

// Settings are values that have been read.
type Settings struct {
	Kubelet Kubelet
	Sysctls []Pair
	// Flags has the flags of each program, by the name of their setting.
	Flags map[string][]Flag
	// Names are the further names and addresses of the API, including that of URL.
	Names []string
	// URL is where users reach the API, unless that is the cluster's floating address.
	URL string
}

func restarts(name, valueType, description string) model.ClusterSetting {
	return model.ClusterSetting{Name: name, Type: valueType, Description: description, Change: model.ChangeRestart}
}

func reloads(name, valueType, description string) model.ClusterSetting {
	return model.ClusterSetting{Name: name, Type: valueType, Description: description, Change: model.ChangeReload}
}

var table = []setting{
	// A node has 253 addresses for pods.
	{model.ClusterSetting{Name: MaxPods, Type: "integer", Default: "110", Minimum: 10, Maximum: new(int64(250)), Change: model.ChangeRestart,
		Description: "Most pods on a node."}, ofPool, readMaxPods},
	{restarts("systemReserved", "list", "Resources kept for the system, such as memory=1Gi. Default: by the node's size."), ofPool, readSystemReserved},
	{restarts("kubeReserved", "list", "Further resources kept for the kubelet and the container runtime."), ofPool, readKubeReserved},
	{restarts("evictionHard", "list", "Levels below which a node evicts pods, such as memory.available=500Mi."), ofPool, readEvictionHard},
	{model.ClusterSetting{Name: "cpuManagerPolicy", Type: "string", Default: "none", Choices: []string{"none", "static"}, Change: model.ChangeRestart,
		Description: "With static, Guaranteed pods that request whole CPUs get them for themselves."}, ofPool, readCPUPolicy},
	{restarts(KubeletFlags, "string", "Further flags of the kubelet, such as --pod-max-pids=4096."), ofPool, flagsOf(KubeletFlags)},
	{reloads(Sysctls, "string", "Kernel parameters of the nodes, such as vm.max_map_count=262144."), ofPool, readSysctls},
	{restarts(FeatureGates, "list", "Feature gates of the control plane and the kubelets, each as NAME=true or NAME=false."), ofKubelets, readFeatureGates},
	{restarts(APIServerFlags, "string", "Further flags of the API server, such as --event-ttl=24h."), ofControlPlane, flagsOf(APIServerFlags)},
	{restarts(ControllerManagerFlags, "string", "Further flags of the controller manager."), ofControlPlane, flagsOf(ControllerManagerFlags)},
	{restarts(SchedulerFlags, "string", "Further flags of the scheduler."), ofControlPlane, flagsOf(SchedulerFlags)},
	{reloads(APINames, "list", "Further DNS names and IP addresses in the API's certificate."), ofCluster, readNames},
	{reloads(Endpoint, "string", "HOST[:PORT] of your own load balancer or DNS name for the API. Users' kubeconfigs get it."), ofCluster, readEndpoint},
	{model.ClusterSetting{Name: model.SettingCNI, Type: "string", Default: "flannel", Choices: []string{"flannel", model.NoCNI},
		Description: "Network of the pods. With none, you install one, such as Cilium or Calico."}, ofCluster, func(*Settings, string) error { return nil }},
}

// All describes the settings.
func All() (all []model.ClusterSetting) {
	for _, s := range table {
		all = append(all, s.ClusterSetting)
	}
	return all
}

// PerPool returns the names of the settings for which a pool can have its own value.
func PerPool() (names []string) {
	for _, s := range table {
		if s.scope == ofPool {
			names = append(names, s.Name)
		}
	}
	return names
}

func named(name string) *setting {
	if i := slices.IndexFunc(table, func(s setting) bool { return s.Name == name }); i >= 0 {
		return &table[i]
	}
	return nil
}

// Values are the texts of settings by name.
type Values map[string]string

// Chosen returns the values that differ from their defaults, or nil.
func Chosen(values Values) (chosen Values) {
	for name, text := range values {
		if s := named(name); s != nil && cmp.Or(text, s.Default) == s.Default {
			continue
		}
		if chosen == nil {
			chosen = Values{}
		}
		chosen[name] = text
	}
	return chosen
}

// OfGroup returns the values that apply to the nodes of a pool, or with "" to those of the control plane.
func OfGroup(c *model.Cluster, pool string) Values {
	values := Values{}
	for name, text := range c.Settings {
		if s := named(name); s != nil && (s.scope <= ofKubelets || s.scope == ofControlPlane && pool == "") {
			values[name] = text
		}
	}
	if p := c.Pool(pool); p != nil {
		maps.Copy(values, p.Settings)
	}
	return Chosen(values)
}

// Read returns the settings that values describe. It reads the others even if one is invalid.
func Read(values Values) (s Settings, failure *model.Error) {
	s.Flags = map[string][]Flag{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		failure = cmp.Or(failure, s.read(name, values[name]))
	}
	return s, failure
}

// maxText is the limit of a value, in bytes.
const maxText = 4096

func (s *Settings) read(name, text string) *model.Error {
	described := named(name)
	var err error
	switch {
	case described == nil:
		return unknown(name)
	case text == "":
	case len(text) > maxText:
		err = fmt.Errorf("has %d bytes, limit is %d", len(text), maxText)
	case len(described.Choices) > 0 && !slices.Contains(described.Choices, text):
		err = fmt.Errorf("must be %s (was %q)", input.Alternatives(described.Choices), model.Clip(text))
	case described.Type == "integer":
		if _, err = addon.ParseValue(described.ClusterSetting, text); err == nil {
			err = described.read(s, text)
		}
	default:
		err = described.read(s, text)
	}
	if err != nil {
		return model.Errorf(model.CodeInvalidEntity, "settings.%s %v", name, err).With("setting", name)
	}
	return nil
}

func unknown(name string) *model.Error {
	var names []string
	for _, s := range table {
		names = append(names, s.Name)
	}
	err := model.Errorf(model.CodeInvalidEntity, "clusters of type %s have no setting %q", model.Kubernetes, model.Clip(name))
	if meant, found := input.Closest(name, names); found {
		return err.WithAction("did you mean %s?", meant)
	}
	return err.WithAction("choose among %s", strings.Join(names, ", "))
}

// Validate checks the settings of a cluster and of its pools.
func Validate(c *model.Cluster) error {
	if _, err := Read(c.Settings); err != nil {
		return err
	}
	for _, p := range c.Pools {
		if _, err := Read(p.Settings); err != nil {
			err.Message = "pool " + p.Name + ": " + err.Message
			return err
		}
	}
	return nil
}
