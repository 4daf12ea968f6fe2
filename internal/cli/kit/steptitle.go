package kit

import (
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/client/types"
)

// clusterStepName matches the steps that build or resize a cluster of any type.
var clusterStepName = regexp.MustCompile(`^(?:CREATE|RESIZE)_[A-Z0-9_-]+?_CLUSTER_(.+)$`)

// clusterStepTitles has the steps that are not named after a service role. The web page has the same titles.
var clusterStepTitles = map[string]string{
	"INITIATE":                   "Prepare the cluster",
	"SETUP_MASTER":               "Start the control plane",
	"SETUP_WORKERS":              "Join the other nodes",
	"SETUP_NETWORK":              "Check the network and DNS",
	"UPDATE_EXTENDED_PROPERTIES": "Publish the endpoint",
	"REMOVE_NODES":               "Drain and remove the nodes",
}

// stepTitle words the operation of a step for the display on a terminal. Logs and errors keep the
// operation itself, so that people can search for it.
func stepTitle(entity types.Entity, operation string) string {
	switch {
	case operation == "RESERVE_RESOURCE":
		return "Reserve quota and capacity"
	case operation == types.StepLastBackup:
		return "Take a last backup"
	case operation == types.StepFirstBackup:
		return "Back up the result"
	case operation == types.OpBackUpData:
		return "Save the contents"
	case operation == types.StepFetchData:
		return "Fetch the backup"
	case operation == types.StepReplaceData:
		return "Put it in place"
	case operation == "RESTART_NODE":
		return "Restart the node"
	case operation == "CREATE_VM" && entity.Kind == "cluster":
		return "Create the nodes"
	}
	if match := clusterStepName.FindStringSubmatch(operation); match != nil {
		operation = match[1]
		if title, known := clusterStepTitles[operation]; known {
			return title
		}
	}
	words := strings.Split(strings.ToLower(operation), "_")
	for i, word := range words {
		switch word {
		case "setup":
			words[i] = "start"
		case "vm", "iso", "ca", "ip":
			words[i] = strings.ToUpper(word)
		case "vms":
			words[i] = "VMs"
		}
	}
	return Capitalized(strings.Join(words, " "))
}
