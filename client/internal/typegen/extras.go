package typegen

// extras are public although the client does not mention them. After a release, none of them can be taken back.
var extras = []string{
	// Results of tasks.
	"ConsoleTicket", "VMNetworks",

	// What the connection from Nodes.OpenShell carries.
	"ConsoleMessage",

	// Values of fields. One constant stands for its group.
	"AddOnPending", "ClientDir", "FlavorVM", "MachineDriver", "NoAddressLimit", "OptionChange", "OptionUpgradeTask", "OrphanUnknown", "QuotaTicket", "ServiceGroup", "SetupHost", "UsageCloud",
	"OptionBackup", "OptionUndo", "PrecedesDeletion", "StepLastBackup", "StepFirstBackup", "OptionUndoTime",

	"OpBackUpData", "PartVolume", "ConsistencyUnused", "DataSchedule.IsOn", "DataSchedule.Kept",
	"AsError",
	"BackupSchedule.Interval", "BackupSchedule.Kept",
	"Cluster.AddOn", "Cluster.LogRetention", "Cluster.NodeDiskGB", "Cluster.Pool", "Cluster.RestoreTestInterval", "defaultTestMinutes",
	"ChangePreview.LosesData",
	"ClusterBackup.FileName",
	"ClusterDeleteOptions.Query",
	"ClusterKind.Has", "ClusterKind.Role", "ClusterKind.RoleIn", "ClusterKind.Setting", "ClusterKind.firstRole",
	"ClusterKind.Parameter", "ClusterParameter.AsSetting", "typeParameter",
	"ClusterTypeOf",
	"Code.Status",
	"ConditionOf",
	"Datastore.HostIDs",
	"Egress.HasDNS", "Egress.IsZero", "Proxy.IsZero",
	"Error.Error", "Error.Is", "Error.With", "Error.WithAction",
	"Flavor.AllWarnings", "Meta.AllWarnings", "Warned",
	"Host.Title",
	"LimitLines",
	"Pool.Autoscales",
	"SetupStatus.Missing",
	"Taint.String",
	"TaskState.Finished",
}
