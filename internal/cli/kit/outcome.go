package kit

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

// outcomes says what an operation did to its object. An entry without an underscore is for all
// other operations that start with that word.
var outcomes = map[string]string{
	"ASSIGN": "Changed the cluster of %s", "CREATE": "Created %s", "DELETE": "Deleted %s", "RECOVER": "Recovered %s", "RELEASE": "Released %s",
	"RESIZE": "Resized %s", "RESTART": "Restarted %s", "RESTORE": "Restored %s", "RESUME": "Resumed %s", "REVOKE": "Revoked %s",
	"START": "Started %s", "STOP": "Stopped %s", "SUSPEND": "Suspended %s", "TEST": "Tested %s", "UPDATE": "Updated %s",

	"ADD_TAG":                           "Tagged %s",
	"ATTACH_DISK":                       "Attached the disk to %s",
	"ATTACH_ISO":                        "Inserted the ISO into %s",
	"BACK_UP_DATA":                      "Created %s",
	"CANCEL_TASK":                       "Canceled the task of %s",
	"CHANGE_CLUSTER_ADD_ONS":            "Changed the add-ons of %s",
	"CHANGE_CLUSTER_VERSION":            "Upgraded %s",
	"CHECK_CLUSTER_UPGRADE":             "Nothing stands in the way of upgrading %s",
	"TEST_CLUSTER_RESTORE":              "The newest backup of %s can be restored",
	"CONFIGURE_CLUSTER":                 "Enabled the cluster type in %s",
	"CREATE_CLUSTER_LOGIN":              "Added the login to %s",
	"CREATE_HOST":                       "Registered %s",
	"DELETE_CLUSTER_CONFIGURATION":      "Disabled the cluster type in %s",
	"DELETE_CLUSTER_LOGIN":              "Revoked the login of %s",
	"DELETE_QUOTA":                      "Removed the limits from the quota of %s",
	"DETACH_DISK":                       "Detached the disk from %s",
	"DETACH_ISO":                        "Ejected the ISO from %s",
	"ENTER_MAINTENANCE_MODE":            "Evacuated %s",
	"EXIT_MAINTENANCE_MODE":             "Ended the maintenance of %s",
	"FINISH_CA_ROTATION":                "Replaced the CA of %s",
	"GROW_DATA_DISKS":                   "Enlarged the data disks of %s",
	"MODIFY_IAM_POLICY":                 "Changed the roles on %s",
	"PAUSE_BACKGROUND_TASKS":            "Paused the background work of %s",
	"PAUSE_SYSTEM":                      "Paused %s",
	"PROVISION_HOST":                    "Refreshed %s",
	"ROLL_OUT_IMAGE":                    "Rolled out %s",
	"ROTATE_KEYS":                       "Updated the keys of %s",
	"ROTATE_SIGNING_KEY":                "Replaced the signing key of %s",
	"RUN_CLUSTER_ACTION":                "Ran the action on %s",
	"SET_ALLOWED_SOURCES":               "Set the allowed sources of %s",
	"SET_AVAILABILITYZONE":              "Set the availability zone of %s",
	"SET_BACKUP_SCHEDULE":               "Set the backup schedule of %s",
	"SET_PROJECT_RULES":                 "Set the rules of %s",
	"SET_DEFAULT_NETWORK":               "Made %s the default",
	"SET_DELETION_PROTECTION":           "Changed the deletion protection of %s",
	"SET_IAM_POLICY":                    "Set the roles on %s",
	"SET_METADATA":                      "Set the metadata of %s",
	"SET_PROJECT_SECURITY_GROUPS":       "Set the security groups of %s",
	"SET_QUOTA":                         "Set the quota of %s",
	"SET_TENANT_SECURITY_GROUPS":        "Set the security groups of %s",
	"START_CA_ROTATION":                 "Started to replace the CA of %s",
	"SYNC_HOSTS_CONFIG":                 "Refreshed the hosts of %s",
	"TRIGGER_CLUSTER_MAINTENANCE":       "Ran the maintenance of %s",
	"TRY_HOST":                          "A trial node has run on %s",
	"UPDATE_DEPLOYMENT_SECURITY_GROUPS": "Set the security groups of %s",
	"UPDATE_IMAGE_DATASTORES":           "Set the image datastores of %s",
	"UPDATE_QUOTA":                      "Changed the quota of %s",
}

var verbAndNoun = regexp.MustCompile(`^([A-Z]+)_[A-Z_]+$`)

// OutcomeText tells a person what a completed task did.
func OutcomeText(task types.Task) string {
	if text := nodeOutcome(task); text != "" {
		return text + " of " + EntityText(task)
	}

	format := cmp.Or(outcomes[task.Operation], outcomes[verbAndNoun.ReplaceAllString(task.Operation, "$1")])
	if format == "" {
		return fmt.Sprintf("Completed %s for %s", task.Operation, EntityText(task))
	}
	return fmt.Sprintf(format, EntityText(task))
}

// nodeOutcome says what a task did to one node of a cluster, or returns "".
func nodeOutcome(task types.Task) string {
	if len(task.Steps) == 0 {
		return ""
	}

	switch options := task.Steps[0].Options; task.Operation {
	case model.OpRestartNode:
		return "Restarted node " + OneLine(options[model.OptionChange])
	case model.OpReplaceNode:
		return cmp.Or(OneLine(options[model.OptionSuccessor]), "A new node") + " has replaced node " + OneLine(options[model.OptionChange])
	}
	return ""
}

// EntityText names the object of a task.
func EntityText(task types.Task) string {
	noun := strings.ReplaceAll(task.Entity.Kind, "-", " ")
	switch noun {
	case "deployment":
		return "the installation"
	case "vm":
		noun = "VM"
	case "data backup":
		noun = "backup"
	}
	return noun + " " + Ref{task.Entity.ID, OneLine(task.EntityName)}.String()
}
