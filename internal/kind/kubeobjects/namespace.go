package kubeobjects

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// maxExtract is how many bytes of etcd's values a namespace may have.
const maxExtract = 64 << 20

// Extract collects the objects of one namespace from a cluster's backup, in the form in which they can be applied.
type Extract struct {
	// From is the namespace in the backup, and To the one that gets its objects.
	From, To string
	// Copy is set if the original may still hold its node ports.
	Copy        bool
	SecretsKeys [][32]byte

	// Skipped says which objects cannot be restored, and why.
	Skipped []string

	objects []Object
	size    int
}

// IsSystem reports whether a namespace belongs to Kubernetes or to an add-on. Its objects do not work in another cluster, or later.
func IsSystem(namespace string) bool {
	return strings.HasPrefix(namespace, "kube-") || strings.HasPrefix(namespace, "pleiad-")
}

// Add takes a key of etcd, without its prefix, and the value.
func (e *Extract) Add(key string, value []byte) error {
	isNamespace := key == "namespaces/"+e.From
	if !isNamespace && (path.Base(path.Dir(key)) != e.From || strings.Count(key, "/") < 2) {
		return nil
	}

	if e.size += len(value); e.size > maxExtract {
		return model.Errorf(model.CodeUnsupported, "namespace %s has more than %d MiB of objects", e.From, maxExtract>>20).
			WithAction("restore the backup into a new cluster, and copy them from there")
	}

	o, err := decode(value, e.SecretsKeys)
	switch {
	case err != nil:
		e.Skipped = append(e.Skipped, fmt.Sprintf("%s (%v)", model.Clip(key), err))
	case o == nil || o.in("metadata") == nil:
	case isNamespace || o.in("metadata").text("namespace") == e.From && isWanted(o):
		e.renew(o)
		e.objects = append(e.objects, o)
	}
	return nil
}

// firstKinds are what pods need at their creation.
var firstKinds = []string{"Namespace", "LimitRange", "ServiceAccount", "Secret", "ConfigMap", "PersistentVolumeClaim", "Service"}

// Objects returns them in the order of their creation, starting with the namespace. It returns none if the backup does not have that.
func (e *Extract) Objects() []Object {
	rank := func(o Object) int {
		if i := slices.Index(firstKinds, o.text("kind")); i >= 0 {
			return i
		}
		return len(firstKinds)
	}

	slices.SortStableFunc(e.objects, func(a, b Object) int { return rank(a) - rank(b) })
	if len(e.objects) == 0 || e.objects[0].text("kind") != "Namespace" {
		return nil
	}
	return e.objects
}

// isWanted leaves out what a controller creates again, and work that has ended. It keeps the Secrets and claims of operators.
func isWanted(o Object) bool {
	m, status := o.in("metadata"), o.in("status")
	controlled := slices.ContainsFunc(m.each("ownerReferences"), func(r Object) bool { return r["controller"] == true })
	if m["deletionTimestamp"] != nil {
		return false
	}

	switch o.text("kind") {
	case "Pod":
		return !controlled && status.text("phase") != "Succeeded" && status.text("phase") != "Failed"
	case "Job":
		ended := func(c Object) bool {
			return c.text("status") == "True" && (c.text("type") == "Complete" || c.text("type") == "Failed")
		}
		return !controlled && !slices.ContainsFunc(status.each("conditions"), ended)
	case "ReplicaSet":
		return !controlled
	case "Secret":
		return o.text("type") != "kubernetes.io/service-account-token"
	case "ConfigMap":
		return m.text("name") != "kube-root-ca.crt"
	case "ResourceQuota":
		return m.text("name") != PauseName
	}
	return true
}

// renew removes what the API server has assigned to an object, and moves it to the new namespace.
func (e *Extract) renew(o Object) {
	m, spec := o.in("metadata"), o.in("spec")
	o.remove("status")
	m.remove("uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp", "managedFields", "ownerReferences", "selfLink")
	m["namespace"] = e.To

	switch o.text("kind") {
	case "Namespace":
		m["name"] = e.To
		m.remove("namespace")
		m.in("labels").remove("kubernetes.io/metadata.name")
	case "Service":
		e.renewService(spec)
	case "Pod":
		spec.remove("nodeName", "priority", "ephemeralContainers")
	case "Job":
		if spec["manualSelector"] != true {
			spec.remove("selector")
			spec.in("template", "metadata", "labels").remove("controller-uid", "batch.kubernetes.io/controller-uid")
		}
	case "PersistentVolumeClaim":
		spec.remove("volumeName")
		m.in("annotations").remove("pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller", "volume.kubernetes.io/selected-node")
	case "RoleBinding":
		for _, subject := range o.each("subjects") {
			if subject.text("namespace") == e.From {
				subject["namespace"] = e.To
			}
		}
	}
}

func (e *Extract) renewService(spec Object) {
	spec.remove("healthCheckNodePort")
	if spec.text("clusterIP") != "None" {
		spec.remove("clusterIP", "clusterIPs")
	}

	for _, port := range spec.each("ports") {
		if e.Copy {
			port.remove("nodePort")
		}
	}
}
