package cli

import (
	"regexp"
	"strings"
)

// clusterStepName matches the steps that build or resize a cluster of any type.
var clusterStepName = regexp.MustCompile(`^(?:CREATE|RESIZE)_[A-Z0-9_-]+?_CLUSTER_(.+)$`)

// clusterStepTitles has the steps that are not named after a service role.
var clusterStepTitles = map[string]string{
	"INITIATE":                   "Create the nodes",
	"SETUP_MASTER":               "Set up the control plane",
	"SETUP_WORKERS":              "Set up the workers",
	"SETUP_NETWORK":              "Set up the network",
	"UPDATE_EXTENDED_PROPERTIES": "Publish the endpoint",
	"REMOVE_NODES":               "Remove nodes",
}

// stepTitle words the operation of a step for the display on a terminal. Logs and errors keep the
// operation itself, so that people can search for it.
func stepTitle(operation string) string {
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
			words[i] = "set up"
		case "vm", "iso", "ca", "ip":
			words[i] = strings.ToUpper(word)
		case "vms":
			words[i] = "VMs"
		}
	}
	return capitalized(strings.Join(words, " "))
}
