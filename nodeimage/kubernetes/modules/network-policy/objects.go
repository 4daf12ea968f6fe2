package main

import (
	"net/netip"
	"slices"
)

// These types have the fields of Kubernetes' objects that policies depend on. The API server
// has validated them and filled in their defaults.

type object struct{ Metadata metadata }

func (o object) meta() metadata { return o.Metadata }

type metadata struct {
	Namespace, Name, ResourceVersion string
	Labels                           map[string]string
}

func (m metadata) key() string { return m.Namespace + "/" + m.Name }

type pod struct {
	object
	Spec struct {
		NodeName                   string
		HostNetwork                bool
		Containers, InitContainers []struct {
			Ports []struct {
				Name, Protocol string
				ContainerPort  uint16
			}
		}
	}
	Status struct{ Phase, PodIP string }
}

// onPodNetwork is false for pods that have ended, because another pod may have their address.
func (p pod) onPodNetwork() bool {
	return !p.Spec.HostNetwork && p.Status.Phase != "Succeeded" && p.Status.Phase != "Failed"
}

// address returns the pod's IPv4 address, or "" if the kubelet has not reported it yet.
func (p pod) address() string {
	if a, err := netip.ParseAddr(p.Status.PodIP); err == nil && a.Is4() {
		return a.String()
	}
	return ""
}

type policy struct {
	object
	Spec struct {
		PodSelector     *selector
		PolicyTypes     []string
		Ingress, Egress []rule
	}
}

// rule allows traffic that matches any of its peers and any of its ports. An empty list matches all.
type rule struct {
	From, To []peer
	Ports    []port
}

type peer struct {
	PodSelector, NamespaceSelector *selector
	IPBlock                        *block
}

type block struct {
	CIDR   string
	Except []string
}

type port struct {
	Protocol string
	Port     any // a number, a name, or nil for all
	EndPort  uint16
}

type selector struct {
	MatchLabels      map[string]string
	MatchExpressions []struct {
		Key, Operator string
		Values        []string
	}
}

// matches reports whether labels meet all requirements. A nil selector has none.
func (s *selector) matches(labels map[string]string) bool {
	if s == nil {
		return true
	}
	for key, want := range s.MatchLabels {
		if value, ok := labels[key]; !ok || value != want {
			return false
		}
	}
	for _, e := range s.MatchExpressions {
		value, found := labels[e.Key]
		if e.Operator == "In" || e.Operator == "NotIn" {
			found = found && slices.Contains(e.Values, value)
		}
		if found != (e.Operator == "In" || e.Operator == "Exists") {
			return false
		}
	}
	return true
}
