// The states that the page shows. They refine the API's states with what else is known.
import { clusters, tasksOf, vmsOn, type Cluster, type Host, type VM } from "../api/store";

export const isOpen = (task: { state: string }) => task.state === "QUEUED" || task.state === "STARTED";

export const taskState = (task: { state: string }) => (task.state === "STARTED" ? "IN_PROGRESS" : task.state);

/** illness is the server's verdict on an object, unless that is healthy. */
const illness = ({ health }: Cluster | Host | VM) => (health?.problem ? health.status : undefined);

export const clusterState = (cluster: Cluster): string =>
  (cluster.state === "READY" && illness(cluster)) || cluster.state;

/** isNode tells whether a VM belongs to a cluster, or is a spare node of a warm pool. */
export const isNode = (vm: VM) => Boolean(vm.clusterId || vm.spare);

const hasFailed = (cluster?: Cluster) => cluster?.state.endsWith("_ERROR") ?? false;

/** The server lists at most this many nodes that are not ready. */
const maxNotReady = 100;

/** readiness is the state of a node in its cluster. While the cluster changes, an unready node is to be expected. */
function readiness(vm: VM): string | undefined {
  const cluster = clusters.get(vm.clusterId);
  if (!cluster || vm.state === "CREATING" || vm.state === "ERROR") return undefined;
  const { notReadyNodes = [], conditions = [] } = cluster;
  if (vm.state === "STARTED") {
    const condition = (type: string) => conditions.find((c) => c.type === type);
    const nodes = condition("NodesReady");
    const listed = notReadyNodes.includes(vm.name);
    // While the control plane is observed, one silent node says nothing about the others.
    const onlyOthersSilent =
      nodes?.reason === "NodeSilent" && !listed && condition("ControlPlaneReady")?.status === "True";
    const known = onlyOthersSilent || (nodes !== undefined && nodes.status !== "Unknown");
    if (!known && cluster.state !== "CREATING") return "Unknown";
    const unlisted = known && !listed;
    if (unlisted) return notReadyNodes.length < maxNotReady ? "READY" : "Unknown";
  }
  if (!hasFailed(cluster)) return cluster.state === "READY" ? "NotReady" : "Pending";
  const blamed = cluster.errorReason?.split(/[^\w-]+/).includes(vm.name);
  return blamed ? "Failed" : "NotReady";
}

export function vmState(vm: VM): string {
  if (vm.deleting) return "PENDING_DELETE";
  if (vm.leaving && canMove(vm)) return "LEAVING";
  return (vm.state === "STARTED" && illness(vm)) || (readiness(vm) ?? vm.state);
}

export const drainOf = (host: Host) =>
  tasksOf(host.id).find((task) => task.operation === "ENTER_MAINTENANCE_MODE" && isOpen(task));

/** whyItStays says what keeps a standalone VM on a host that is being drained. */
export const whyItStays = (vm: VM) => vm.conditions?.find((c) => c.type === "Moved")?.message;

export const canMove = (vm: VM) => (isNode(vm) ? !hasFailed(clusters.get(vm.clusterId)) : !whyItStays(vm));

export const immovableOn = (host: Host) => vmsOn(host.id).filter((vm) => !vm.deleting && !canMove(vm));

export const drainBlockers = (host: Host) => (drainOf(host) ? immovableOn(host) : []);

export function hostState(host: Host): string {
  if (illness(host) === "DOWN") return "UNREACHABLE";
  if (drainBlockers(host).length > 0) return "DRAIN_BLOCKED";
  return drainOf(host) ? "DRAINING" : (illness(host) ?? host.state);
}
