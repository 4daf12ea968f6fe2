package kubernetes

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// The founder installs the network, kube-proxy, DNS and users' roles. From then on the leader
// watches these objects, and applies them again whenever one has changed. The Corefile, the number
// of DNS servers and the resources of the pods belong to users, and so does an object that they have
// created in the place of one of ours.

const (
	observeSystem = "system"
	stepPutBack   = "put-back"

	// systemMark is the label of the objects in manifests.
	systemMark = "pleiad.io/system"

	dnsDeployment = "Deployment/coredns"
	dnsService    = "Service/kube-dns"
	dnsCorefile   = "ConfigMap/coredns"
)

// These are the objects without their content, which is the same for all clusters.
var (
	systemIdentities         = sync.OnceValue(func() []systemObject { return systemValues{}.objects() })
	identitiesWithoutFlannel = sync.OnceValue(func() []systemObject { return systemValues{OwnNetwork: true}.objects() })
)

// system decides about the cluster's own objects.
type system struct {
	cluster *lifecycle.Cluster
	values  systemValues
	sight   lifecycle.Sight
	// live has the settings of each object that exists, as systemScript prints them.
	live map[string]map[string]string
	// lost are the missing essentials.
	lost []string
	// deadService is an APIService that does not answer, or "".
	deadService string
}

func newSystem(c *lifecycle.Cluster, img images) *system {
	s := &system{cluster: c, values: newSystemValues(c.View, img), live: map[string]map[string]string{}}
	s.deadService, s.sight = cutDeadService(c.Control.Look(observeSystem))
	s.lost, s.sight = cutEssentials(s.sight)

	for line := range strings.Lines(s.sight.Output) {
		id, words, _ := strings.Cut(strings.TrimSpace(line), " ")
		s.live[id] = map[string]string{}
		for word := range strings.FieldsSeq(words) {
			key, value, _ := strings.Cut(word, "=")
			s.live[id][key] = value
		}
	}
	return s
}

func (s *system) identities() []systemObject {
	if s.values.OwnNetwork {
		return identitiesWithoutFlannel()
	}
	return systemIdentities()
}

// installStep returns the step with which a founder installs the objects, or nil. It stays in the
// plan of the first leader. A restored cluster has the objects already, with its users' changes.
func (s *system) installStep(n *node) []plan.Step {
	c := s.cluster
	founds := n.Founder && !c.EverUp && !c.Control.Up() && c.View.Cluster.Restore == nil
	switch {
	case n == c.Control.Leader && n.Did(stepSystem):
		return []plan.Step{*n.Told(stepSystem)}
	case founds, n == c.Control.Leader && n.ToldTo(stepSystem):
		return []plan.Step{{ID: stepSystem, Title: "Install network, kube-proxy and DNS", Command: applyCommand(s.values.render()), LogFiles: podLogs}}
	}
	return nil
}

// observation starts again when a user asks for maintenance.
func (s *system) observation() plan.Observation {
	var references []string
	for _, o := range s.identities() {
		references = append(references, o.reference)
	}
	return adminObservation(observeSystem, systemScript, strings.Join(references, documentSeparator), strconv.FormatInt(s.cluster.View.Cluster.MaintenanceTime, 10))
}

// putBackStep returns the leader's step that applies the objects as they were last observed, or nil.
// The step runs again whenever the observation changes.
func (s *system) putBackStep(leader *node) []plan.Step {
	if !s.sight.Current() {
		if told := leader.Told(stepPutBack); told != nil {
			return nodestate.InLane(nodestate.LaneSystem, *told)
		}
		return nil
	}
	var forced, defaults []string
	for _, o := range s.withUsersSettings().objects() {
		switch {
		case !s.applies(leader, o.id):
		case o.id == dnsCorefile:
			defaults = append(defaults, o.manifest)
		default:
			forced = append(forced, o.manifest)
		}
	}
	if len(forced)+len(defaults) == 0 {
		return nil
	}
	return []plan.Step{{ID: stepPutBack, Title: "Put back network, kube-proxy and DNS", Lane: nodestate.LaneSystem, Command: &plan.Command{
		Argv:  shell(putBackScript, s.observation().Argv...),
		Env:   []string{asAdmin, "SEEN=" + strings.TrimRight(s.sight.Output, "\n"), "DEFAULTS=" + strings.Join(defaults, documentSeparator), "ROUND=" + s.round(leader)},
		Stdin: []byte(strings.Join(forced, documentSeparator)),
	}}}
}

// round returns a value that changes when the step must run again although the observation is the
// same: an object that is deleted again before the next observation would not change its output.
func (s *system) round(leader *node) string {
	v := s.cluster.View
	switch told := leader.Told(stepPutBack); {
	case len(s.missing()) == 0:
		return strconv.FormatInt(v.Cluster.MaintenanceTime, 10)
	case told != nil && !leader.Did(stepPutBack):
		return nodestate.Variable(told, "ROUND")
	}
	return strconv.FormatInt(v.Now/time.Minute.Milliseconds(), 10)
}

// applies reports whether the leader applies an object. A cluster that an earlier release installed
// keeps its existing objects until it has a new leader, so that a new server restarts no pod.
func (s *system) applies(leader *node, id string) bool {
	live, exists := s.live[id]
	installed := leader.Told(stepSystem)
	switch {
	case !exists:
		return true
	case live["ours"] == "":
		return false
	case installed == nil || bytes.Contains(installed.Command.Stdin, []byte(systemMark)):
		return true
	}
	return id == dnsDeployment && !s.usersScaleDNS() && live["replicas"] != strconv.Itoa(s.values.DNSReplicas)
}

// usersScaleDNS reports whether a user has set the number of DNS servers. None at all is a mishap.
func (s *system) usersScaleDNS() bool {
	return s.live[dnsDeployment]["scaled"] != "" && s.live[dnsDeployment]["replicas"] != "0"
}

func (s *system) withUsersSettings() systemValues {
	values := s.values
	if s.usersScaleDNS() {
		values.DNSReplicas = 0
	}
	values.Resources = map[string]string{}
	for _, id := range []string{dnsDeployment, "DaemonSet/flannel"} {
		if live, exists := s.live[id]; exists {
			_, name, _ := strings.Cut(id, "/")
			values.Resources[name] = resourcesJSON(live)
		}
	}
	return values
}

// resourcesJSON turns settings such as limits.memory=1Gi into the resources of a container.
func resourcesJSON(settings map[string]string) string {
	resources := map[string]map[string]string{}
	for key, amount := range settings {
		if bound, resource, ok := strings.Cut(key, "."); ok {
			if resources[bound] == nil {
				resources[bound] = map[string]string{}
			}
			resources[bound][resource] = amount
		}
	}
	text, _ := json.Marshal(resources) // it has only strings
	return string(text)
}

// missing returns the objects that were seen not to exist.
func (s *system) missing() (ids []string) {
	for _, o := range s.identities() {
		if _, exists := s.live[o.id]; !exists && s.sight.Current() {
			ids = append(ids, o.id)
		}
	}
	return ids
}

// missingForDNS returns a missing object without which DNS cannot work, or "".
func (s *system) missingForDNS() string {
	missing := s.missing()
	if i := slices.IndexFunc(missing, func(id string) bool { return id == dnsDeployment || id == dnsService }); i >= 0 {
		return missing[i]
	}
	return ""
}

func (s *system) conditions() []model.Condition {
	if len(s.lost) > 0 {
		return []model.Condition{s.cluster.Confirm(s.cluster.Control.Leader.MissingCondition(s.lost), s.sight)}
	}
	return s.cluster.Observed(lifecycle.ConditionSystem, s.sight, func(string) model.Condition {
		cond := model.Condition{Type: lifecycle.ConditionSystem, Status: "False", Action: "wait: Pleiad puts it back"}
		c, programs := s.cluster, systemPrograms(s.cluster.View.Cluster)
		result, missing := c.Control.Leader.Node.Report.Result(stepPutBack), s.missing()
		lacking := c.InCharge(c.Control, c.Wanted).First(func(n *node) bool { return resolvesNames(n) && stopped(n.Look(observeSelf), programs) != "" })
		switch {
		case result != nil && result.Error != "":
			cond.Reason, cond.Message = "ApplyFailed", "the cluster's own objects cannot be applied: "+result.Error
			cond.Action = "remove what refuses them; Pleiad keeps trying"
		case len(missing) > 0:
			cond.Reason, cond.Message = "ObjectsMissing", "missing: "+strings.Join(missing, ", ")
		case lacking != nil:
			cond.Reason, cond.Message = "NotRunning", stopped(lacking.Look(observeSelf), programs)+" is not running on "+lacking.Spec.Name
			cond.Action = "see 'kubectl -n kube-system get pods,events'"
		case s.values.OwnNetwork:
			return model.Condition{Type: lifecycle.ConditionSystem, Status: "True", Reason: "Installed", Message: "kube-proxy, DNS and users' roles are in place"}
		default:
			return model.Condition{Type: lifecycle.ConditionSystem, Status: "True", Reason: "Installed", Message: "the network, kube-proxy, DNS and users' roles are in place"}
		}
		return cond
	})
}
