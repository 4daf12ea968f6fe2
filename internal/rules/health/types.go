package health

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// Type declares a type of condition. Findings, alerts, advice and the manual all follow from it.
type Type struct {
	Name string
	// Of says which objects have it, and Meaning what is wrong if it is not True. Both are Markdown for docs/reference.
	Of, Meaning string
	// IsNote is set if a cluster is healthy without it.
	IsNote bool
	// IsCause is set if it names why nodes do not work, so that its finding stands for the conditions that follow.
	IsCause bool
	// Action is the advice for a cluster whose condition has none of its own. CLUSTER stands for the cluster's name.
	Action string
}

// typeOf returns the zero value for a type that a kind has made up.
func typeOf(name string) Type {
	if i := slices.IndexFunc(Types, func(t Type) bool { return t.Name == name }); i >= 0 {
		return Types[i]
	}
	return Type{}
}

// Types are the types of conditions that Pleiad sets.
var Types = []Type{
	{
		Name: conditionControlPlane, Of: "cluster",
		Meaning: "The control plane, or one of its nodes, does not serve. [The reason](#reasons-for-nodes-that-are-not-ready) says which.",
		Action:  actionNodes,
	},
	{
		Name: conditionNodesReady, Of: "cluster",
		Meaning: "A node is [not ready](#reasons-for-nodes-that-are-not-ready). The message names it, and the cause if the node or the cluster knows it.",
		Action:  actionNodes,
	},
	{
		Name: model.ConditionNodesRunning, Of: "cluster", IsCause: true,
		Meaning: "A [host cannot start a node](../use/repair.md#nodes-that-are-lost) (`CannotStart`), or has paused it (`PausedByHost`). It appears when that first happens.",
	},
	{
		Name: model.ConditionProgramsRunning, Of: "cluster", IsCause: true,
		Meaning: "A [program keeps crashing](../use/repair.md#programs-that-keep-crashing) on a node. The message has its last words. It appears when that first happens.",
	},
	{
		Name: "DNSReady", Of: "cluster",
		Meaning: "Some nodes cannot resolve names through the cluster's DNS, or CoreDNS is missing (`LookupFails`).",
	},
	{
		Name: "PodNetworkReady", Of: "Kubernetes cluster with [its own network plugin](../use/kubernetes-settings.md#another-network-plugin)",
		Meaning: "No node has the plugin (`NoPlugin`), or some do not (`NodesWithoutPlugin`). `NodesReady` then has the same reason.",
	},
	{
		Name: "SystemReady", Of: "cluster",
		Meaning: "[Something that Pleiad needs](../use/nodes.md#essentials) is missing (`ObjectsMissing`) or cannot be put back (`ApplyFailed`), or flannel or kube-proxy has stopped on a node (`NotRunning`).",
	},
	{
		Name: "EtcdSpace", Of: "Kubernetes cluster",
		Meaning: "[etcd is nearly full](../use/repair.md#a-full-etcd) (`NearlyFull`, `DiskNearlyFull`), or refuses writes (`NoSpace`, `Corrupt`).",
		Action:  "delete objects that the cluster no longer needs",
	},
	{
		Name: "DiskSpace", Of: "cluster",
		Meaning: "A node's [root disk or data disk is filling up](../use/repair.md#full-disks) (`NearlyFull`), or has reached 95% (`Full`).",
	},
	{
		Name: "ConfigurationSound", Of: "cluster",
		Meaning: "[A setting of an owner](../use/repair.md#what-pleiad-only-names) keeps the cluster from working (`ChangedByOwner`). It appears when that first happens.",
		Action:  "undo the change that the message names",
	},
	{
		Name: "WritesPossible", Of: "[PostgreSQL cluster](../use/postgresql-admin.md#what-healthy-means), Cassandra, Hadoop, Kafka or MongoDB cluster",
		Meaning: "Commits wait for a standby or a quorum, or the transaction ids are running out. It appears when that first happens, like the next five.",
	},
	{
		Name: "StandbysAdvance", Of: "PostgreSQL or MongoDB cluster",
		Meaning: "A node that follows the primary is more than two minutes behind.",
	},
	{
		Name: "SlotsSafe", Of: "PostgreSQL cluster",
		Meaning: "A subscriber's replication slot is lost, or a failover would lose it.",
	},
	{
		Name: "MemoryLeft", Of: "[Valkey cluster](../use/valkey.md#full-memory)",
		Meaning: "The keys take 90% of `maxMemory` or more, and none can be evicted. At the limit, writes fail.",
	},
	{
		Name: "DataReplicated", Of: "[Cassandra](../use/cassandra.md#lost-nodes-and-upgrades), [Hadoop](../use/hadoop.md#lost-nodes-and-upgrades) or " +
			"[Kafka](../use/kafka.md#lost-nodes-and-upgrades) cluster",
		Meaning: "A keyspace, block or topic has too few copies, or a member that is down belongs to no node.",
	},
	{
		Name: "DataRepaired", Of: "Cassandra cluster",
		Meaning: "A node's last repair has failed.",
	},
	{
		Name: "NodeResources", Of: "cluster",
		Meaning: "A node is [under pressure](../use/repair.md#nodes-under-pressure) (`DiskPressure`, `MemoryPressure`, `PIDPressure`). It appears when that first happens.",
	},
	{
		Name: model.ConditionVotersPlaced, Of: "cluster", IsNote: true,
		Meaning: "It is never False, because the cluster works. The reason `MajorityOnOneHost` warns that [one host could stop the cluster](../use/repair.md#a-majority-on-one-host).",
		Action:  "see the hosts of the nodes with 'pleiad cluster list-vms CLUSTER'",
	},
	{
		Name: "MetricsSent", Of: "cluster", IsNote: true,
		Meaning: "A node [cannot send its metrics](../use/monitoring.md#databases-and-other-types) to the project's store.",
		Action:  "see /manual/use/monitoring on the server",
	},
	{
		Name: "UpToDate", Of: "cluster", IsNote: true,
		Meaning: "Nodes are from [an earlier release](../operate/upgrade.md#nodes-of-an-earlier-release) (`OlderNodes`), a change of version was canceled (`UpgradeCanceled`), " +
			"or a [major upgrade](../use/postgresql-admin.md#major-upgrades) has ended before its conversion (`NotConverted`).",
		Action: "run 'pleiad cluster change-version CLUSTER' with a current image when it suits you",
	},
	{
		Name: "EtcdReady", Of: "cluster with [etcd nodes](../use/clusters.md#where-a-clusters-etcd-runs)",
		Meaning: "A member does not answer. The message names it and says how many are serving.",
		Action:  actionNodes,
	},
	{
		Name: "ZookeeperReady", Of: "cluster with a service role; each such role has its own",
		Meaning: "A node of that role does not serve. The message names it and the cause.",
	},
	{
		Name: "TemplatesValid", Of: "cluster",
		Meaning: "A template of its [kind](../develop/adding-a-kind.md) fails for this cluster, so the nodes get no new plans. The message has the file and the line.",
	},
	{
		Name: "RoutingMesh", Of: "[swarm](../use/swarm.md)", IsNote: true,
		Meaning: "The nodes' kernel has no IP_VS, or they are unprivileged containers.",
		Action:  "publish ports with mode=host, and create services with --endpoint-mode dnsrr",
	},
	{
		Name: "AddressRouted", Of: "cluster on [EC2](../hosts/ec2.md#limits), or with a [floating IP](../hosts/openstack.md#floating-ips)",
		Meaning: "The host refuses to route the cluster's address. When True, the message names the node that it was last routed to. That node's VM has the condition too.",
		Action:  "ask an operator to run 'pleiad host check HOST'",
	},
	{
		Name: "EgressCurrent", Of: "cluster",
		Meaning: "Not all nodes have the current [certificates, proxy and mirrors](../operate/proxy.md), passwords, DNS and time servers. The message says how many do.",
		Action:  "wait for the nodes to get the settings, or correct them with 'pleiad cluster update CLUSTER'",
	},
	{
		Name: model.ConditionDataDisksAttached, Of: "cluster",
		Meaning: "A node waits for its [data disk](../use/data-disks.md#when-a-node-cannot-get-its-disk). The message says why.",
	},
	{
		Name: model.ConditionNodesReplaced, Of: "cluster",
		Meaning: "A lost node cannot be replaced. Add capacity or addresses. When True, the message describes the last replacement and its reason.",
		Action:  "make room for another node, or ask an operator to",
	},
	{
		Name: model.ConditionBackedUp, Of: "cluster",
		Meaning: "The last [backup](../use/backups.md) failed, a scheduled one is overdue, none has been taken since a restore, a recovery or a major upgrade, or a lost control plane cannot be rebuilt.",
		Action:  "remove the cause, and " + actionBackUp,
	},
	{
		Name: model.ConditionVolumesBackedUp, Of: "cluster",
		Meaning: "The last backup does not have the [contents of all volumes](../use/data-backups.md), or a pod's command has failed.",
		Action:  "remove the cause, and " + actionBackUp,
	},
	{
		Name: model.ConditionChangesSaved, Of: "cluster",
		Meaning: "The [change log](../use/point-in-time.md) is five minutes behind, has a gap, or did not fit the project's limit.",
		Action:  "remove the cause, and " + actionBackUp,
	},
	{
		Name: model.ConditionRestoreTested, Of: "cluster",
		Meaning: "The last [restore test](../use/backups.md#restore-tests) has failed. Unknown (`NotTested`) is only a note: the test could not run, and the message says why.",
		Action:  "remove the cause, and run 'pleiad cluster backup test CLUSTER'",
	},
	{
		Name: conditionReconciled, Of: "cluster",
		Meaning: "The server keeps failing to work on the cluster. The message has the cause, or a reference to the log.",
		Action:  "ask an operator to look at the server's log",
	},
	{
		Name: model.ConditionProgressing, Of: "cluster, VM, disk, host, image, warm pool",
		Meaning: "[An error repeats](../use/health.md#errors-that-repeat) in the server's work on it. The message names the work and the cause.",
		Action:  "ask an operator to run 'pleiad system status'",
	},
	{
		Name: model.ConditionAutoscaling, Of: "cluster with a range for a pool", IsNote: true,
		Meaning: "The reason says what stops it; see [Autoscaling](../use/node-pools.md#autoscaling).",
		Action:  "see the ranges of the pools with 'pleiad cluster pool list CLUSTER'",
	},
	{
		Name: "Hardened", Of: "Kubernetes cluster", IsNote: true,
		Meaning: "The cluster has no Pod Security, audit log or encryption of secrets. [Harden it](../operate/upgrade-earlier.md#hardening-a-cluster).",
		Action:  "run 'pleiad cluster change-version CLUSTER --harden'",
	},
	{
		Name: model.ConditionMatchesFiles, Of: "object that was applied from files", IsNote: true,
		Meaning: "It has [drifted](../use/drift.md), or the apply has not finished.",
		Action:  "see the differences with 'pleiad diff'",
	},
	{
		Name: "Healthy", Of: "add-on",
		Meaning: "The reason is the add-on's [state](../use/add-ons.md#choosing-add-ons). A [webhook](../use/health.md#the-request) gets it for a cluster whose problem is no condition.",
	},
	{
		Name: model.ConditionFilled, Of: "warm pool",
		Meaning: "Not all of its clusters or spare nodes are ready to be claimed.",
	},
	{
		Name: model.ConditionSpareReady, Of: "[spare node](../operate/warm-pools.md#spare-nodes)",
		Meaning: "It no longer answers, so no cluster takes it.",
	},
	{
		Name: model.ConditionReachable, Of: "host",
		Meaning: "The host does not answer, or rejects the login.",
	},
	{
		Name: model.ConditionQuotaKnown, Of: "host on EC2 or OpenStack",
		Meaning: "The cloud does not report its quota, so Pleiad places nodes by the last one.",
	},
	{
		Name: "FileAvailable", Of: "image",
		Meaning: "No running server has the image file. Start the server named in the message, or upload the file again.",
	},
	{
		Name: "Present", Of: "VM",
		Meaning: "The host reports that the VM does not exist.",
	},
	{
		Name: "Running", Of: "VM",
		Meaning: "It should run, but has stopped and is being started (`Stopped`), its host cannot start it (`CannotStart`), or has paused it (`PausedByHost`).",
	},
	{
		Name: model.ConditionFilterUpdated, Of: "node",
		Meaning: "Its host's address filter may not have the current addresses of the cluster's add-ons.",
	},
	{
		Name: "SourcesRestricted", Of: "VM",
		Meaning: "Its host does not enforce the present [allowed sources](../use/access.md#vms) yet. Pleiad keeps trying.",
	},
	{
		Name: "Created", Of: "VM",
		Meaning: "Creation failed and is being retried.",
	},
	{
		Name: "PoweredOff", Of: "VM",
		Meaning: "A node was replaced but could not be powered off yet.",
	},
	{
		Name: "Deleted", Of: "VM, disk",
		Meaning: "The host could not delete it yet.",
	},
	{
		Name: model.ConditionMoved, Of: "VM",
		Meaning: "Its host is being evacuated, and it [cannot move](../hosts/moving-vms.md#if-a-vm-stays).",
	},
	{
		Name: "Resized", Of: "VM", IsNote: true,
		Meaning: "The VM will get its new flavor when it starts.",
	},
}
