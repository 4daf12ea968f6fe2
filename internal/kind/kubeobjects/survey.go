// Package kubeobjects decides what the backup and the restore of volumes do with a Kubernetes cluster's objects. It reads what
// kubectl prints and what etcd stores, and returns objects for kubectl. It is pure.
package kubeobjects

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// The annotations with which users control backups.
const (
	annotationBefore    = "backup.pleiad.io/before"    // of a pod
	annotationAfter     = "backup.pleiad.io/after"     // of a pod
	annotationContainer = "backup.pleiad.io/container" // of a pod
	annotationSkip      = "backup.pleiad.io/skip"      // of a claim
)

const driverName = "csi.pleiad.io"

// SurveyArgs make kubectl print a line for each object that a Survey takes.
var SurveyArgs = []string{"get", "namespaces,persistentvolumes,persistentvolumeclaims,pods", "--all-namespaces",
	"--output", `jsonpath={range .items[*]}{@}{"\n"}{end}`}

// Survey says who uses a cluster's volumes.
type Survey struct {
	// Namespaces says for each whether it is being deleted.
	Namespaces map[string]bool
	// Claims are found by NAMESPACE/NAME.
	Claims map[string]Claim
	// Pods are those that have claims, and have not ended.
	Pods []Pod

	handles map[string]string // by the name of the PersistentVolume
}

// Claim is a PersistentVolumeClaim.
type Claim struct {
	Name string
	// Handle is the id of its volume. It is empty unless the claim is bound to a volume of Pleiad.
	Handle       string
	StorageClass string
	Block, Skip  bool
	Deleting     bool
}

// Pod uses claims.
type Pod struct {
	Namespace, Name string
	Claims          []string
	// Managed is set if a controller replaces the pod.
	Managed  bool
	Deleting bool
	// Before and After are empty unless the pod runs and names such a command.
	Before, After Hook
}

// Hook is a command in a pod.
type Hook struct {
	Pod string `json:"pod"` // NAMESPACE/NAME
	// Args are those of kubectl.
	Args []string `json:"args"`
}

// IsSet reports whether there is a command.
func (h Hook) IsSet() bool { return len(h.Args) > 0 }

// surveyed has the fields of all four types of objects.
type surveyed struct {
	Kind     string
	Metadata struct {
		Name, Namespace, DeletionTimestamp string
		Annotations                        map[string]string
		OwnerReferences                    []struct{ Controller bool }
	}
	Spec struct {
		CSI                                      struct{ Driver, VolumeHandle string }
		VolumeName, VolumeMode, StorageClassName string
		Volumes                                  []struct {
			Name                  string
			Ephemeral             *struct{}
			PersistentVolumeClaim struct{ ClaimName string }
		}
	}
	Status struct{ Phase string }
}

// NewSurvey returns one of an empty cluster.
func NewSurvey() *Survey {
	return &Survey{Namespaces: map[string]bool{}, Claims: map[string]Claim{}, handles: map[string]string{}}
}

// Add takes a line of the output of SurveyArgs, in its order.
func (s *Survey) Add(line []byte) error {
	var o surveyed
	if err := json.Unmarshal(line, &o); err != nil {
		return fmt.Errorf("read the cluster's objects: %w", err)
	}

	m := o.Metadata
	switch o.Kind {
	case "Namespace":
		s.Namespaces[m.Name] = m.DeletionTimestamp != ""
	case "PersistentVolume":
		if o.Spec.CSI.Driver == driverName {
			s.handles[m.Name] = o.Spec.CSI.VolumeHandle
		}
	case "PersistentVolumeClaim":
		skip, _ := input.Bool(m.Annotations[annotationSkip]) // when in doubt, back it up
		name := m.Namespace + "/" + m.Name
		s.Claims[name] = Claim{Name: name, Handle: s.handles[o.Spec.VolumeName], StorageClass: o.Spec.StorageClassName,
			Block: o.Spec.VolumeMode == "Block", Skip: skip, Deleting: m.DeletionTimestamp != ""}
	case "Pod":
		if p := podOf(o); len(p.Claims) > 0 && o.Status.Phase != "Succeeded" && o.Status.Phase != "Failed" {
			s.Pods = append(s.Pods, p)
		}
	}
	return nil
}

func podOf(o surveyed) Pod {
	m := o.Metadata
	p := Pod{Namespace: m.Namespace, Name: m.Name, Deleting: m.DeletionTimestamp != ""}
	p.Managed = slices.ContainsFunc(m.OwnerReferences, func(r struct{ Controller bool }) bool { return r.Controller })

	for _, v := range o.Spec.Volumes {
		switch {
		case v.PersistentVolumeClaim.ClaimName != "":
			p.Claims = append(p.Claims, m.Namespace+"/"+v.PersistentVolumeClaim.ClaimName)
		case v.Ephemeral != nil:
			p.Claims = append(p.Claims, m.Namespace+"/"+m.Name+"-"+v.Name)
		}
	}

	if o.Status.Phase == "Running" {
		p.Before = p.hook(m.Annotations[annotationBefore], m.Annotations[annotationContainer])
		p.After = p.hook(m.Annotations[annotationAfter], m.Annotations[annotationContainer])
	}
	return p
}

// hook takes a list in JSON as the arguments of a program, and any other text as a script for sh.
func (p Pod) hook(command, container string) Hook {
	if strings.TrimSpace(command) == "" {
		return Hook{}
	}

	var argv []string
	if json.Unmarshal([]byte(command), &argv) != nil || len(argv) == 0 {
		argv = []string{"sh", "-c", command}
	}

	args := []string{"exec", "--quiet", "--namespace=" + p.Namespace, "--container=" + container, p.Name, "--"}
	return Hook{Pod: p.Namespace + "/" + p.Name, Args: append(args, argv...)}
}

// ClaimOf returns the claim that is bound to a volume.
func (s *Survey) ClaimOf(handle string) (Claim, bool) {
	for _, c := range s.Claims {
		if c.Handle == handle {
			return c, true
		}
	}
	return Claim{}, false
}

// Users returns the pods that have one of these claims.
func (s *Survey) Users(claims []string) []Pod {
	return slices.DeleteFunc(slices.Clone(s.Pods), func(p Pod) bool { return !overlap(p.Claims, claims) })
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(claim string) bool { return slices.Contains(b, claim) })
}

// Group has the claims that are saved between the same commands.
type Group struct {
	Claims        []string
	Before, After []Hook
}

// Groups divides claims so that each pod's commands run once, around all its volumes.
func (s *Survey) Groups(claims []string) (groups []Group) {
	for _, claim := range claims {
		groups = append(groups, Group{Claims: []string{claim}})
	}

	for _, p := range s.Users(claims) {
		if !p.Before.IsSet() && !p.After.IsSet() {
			continue
		}

		var merged Group
		groups = slices.DeleteFunc(groups, func(g Group) bool {
			if overlap(g.Claims, p.Claims) {
				merged.Claims = append(merged.Claims, g.Claims...)
				merged.Before, merged.After = append(merged.Before, g.Before...), append(merged.After, g.After...)
			}
			return overlap(g.Claims, p.Claims)
		})

		merged.Before = slices.DeleteFunc(append(merged.Before, p.Before), func(h Hook) bool { return !h.IsSet() })
		merged.After = slices.DeleteFunc(append(merged.After, p.After), func(h Hook) bool { return !h.IsSet() })
		groups = append(groups, merged)
	}
	return groups
}
