package health

import (
	"cmp"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Severity says whether a finding needs attention.
type Severity string

// Severities. A cluster that has only notes is healthy.
const (
	Problem Severity = "problem"
	Note    Severity = "note"
)

// advice is what users should know about a type of condition. CLUSTER stands for the cluster's name.
type advice struct {
	severity Severity
	action   string
}

const (
	actionRepair = "run 'pleiad cluster trigger-maintenance CLUSTER' if Pleiad does not repair it within a few minutes"
	actionNodes  = "see the nodes with 'pleiad cluster list-vms CLUSTER'; Pleiad repairs or replaces those that stay down"
	actionBackUp = "run 'pleiad cluster backup create CLUSTER'"
)

var adviceByType = map[string]advice{
	"ControlPlaneReady":          {Problem, actionNodes},
	conditionNodesReady:          {Problem, actionNodes},
	"AddressRouted":              {Problem, "ask an operator to run 'pleiad host check HOST'"},
	"EtcdReady":                  {Problem, actionNodes},
	"ConfigurationSound":         {Problem, "undo the change that the message names"},
	"EtcdSpace":                  {Problem, "delete objects that the cluster no longer needs"},
	"EgressCurrent":              {Problem, "wait for the nodes to get the settings, or correct them with 'pleiad cluster update CLUSTER'"},
	conditionReconciled:          {Problem, "ask an operator to look at the server's log"},
	model.ConditionBackedUp:      {Problem, "remove the cause, and " + actionBackUp},
	model.ConditionChangesSaved:  {Problem, "remove the cause, and " + actionBackUp},
	model.ConditionNodesReplaced: {Problem, "make room for another node, or ask an operator to"},

	"RoutingMesh":               {Note, "publish ports with mode=host, and create services with --endpoint-mode dnsrr"},
	"UpToDate":                  {Note, "run 'pleiad cluster change-version CLUSTER' with a current image when it suits you"},
	"MetricsSent":               {Note, "see /manual/use/monitoring on the server"},
	"Hardened":                  {Note, "run 'pleiad cluster change-version CLUSTER --harden'"},
	model.ConditionVotersPlaced: {Note, "see the hosts of the nodes with 'pleiad cluster list-vms CLUSTER'"},
	model.ConditionMatchesFiles: {Note, "see the differences with 'pleiad diff'"},
	model.ConditionAutoscaling:  {Note, "see the ranges of the pools with 'pleiad cluster pool list CLUSTER'"},
}

// SeverityOf returns what it means if a type of condition is not True. Unknown types are problems.
func SeverityOf(conditionType string) Severity {
	return cmp.Or(adviceByType[conditionType].severity, Problem)
}

// ActionOf returns what to do about a condition that is not True: its own action, or else a default.
func ActionOf(cl *model.Cluster, c model.Condition) string {
	return cmp.Or(c.Action, named(cl, cmp.Or(adviceByType[c.Type].action, actionRepair)))
}

func named(cl *model.Cluster, action string) string {
	return strings.ReplaceAll(action, " CLUSTER", " "+cl.Name)
}
