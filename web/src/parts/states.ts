// The states that the page shows. They refine the API's states with what else is known.
import { clusters, tasksOf, vmsOn, type Cluster, type Host, type VM } from "../api/store";

export const isOpen = (task: { state: string }) => task.state === "QUEUED" || task.state === "STARTED";

export const taskState = (task: { state: string }) => (task.state === "STARTED" ? "IN_PROGRESS" : task.state);

export function clusterState(cluster: Cluster): string {
  const failing = cluster.conditions?.some((c) => c.type.endsWith("Ready") && c.status === "False");
  return cluster.state === "READY" && failing ? "DEGRADED" : cluster.state;
}

const hasFailed = (cluster?: Cluster) => cluster?.state.endsWith("_ERROR") ?? false;

/** nodeTrouble says why a running node is not healthy. While its cluster changes, that is to be expected. */
function nodeTrouble(vm: VM): string | undefined {
  const cluster = clusters.get(vm.clusterId);
  if (vm.state !== "STARTED" || !cluster?.notReadyNodes?.includes(vm.name)) return undefined;
  if (!hasFailed(cluster)) return cluster.state === "READY" ? "NotReady" : "Pending";
  const blamed = cluster.errorReason?.split(/[^\w-]+/).includes(vm.name);
  return blamed ? "Failed" : "NotReady";
}

export function vmState(vm: VM): string {
  if (vm.deleting) return "PENDING_DELETE";
  return vm.leaving && canMove(vm) ? "LEAVING" : (nodeTrouble(vm) ?? vm.state);
}

export const drainOf = (host: Host) =>
  tasksOf(host.id).find((task) => task.operation === "ENTER_MAINTENANCE_MODE" && isOpen(task));

/** canMove is false for the VMs that a drain cannot move: standalone ones, and nodes of failed clusters. */
export const canMove = (vm: VM) => Boolean(vm.clusterId) && !hasFailed(clusters.get(vm.clusterId));

export const immovableOn = (host: Host) => vmsOn(host.id).filter((vm) => !vm.deleting && !canMove(vm));

export const drainBlockers = (host: Host) => (drainOf(host) ? immovableOn(host) : []);

export function hostState(host: Host): string {
  if (host.conditions?.some((c) => c.type === "Reachable" && c.status === "False")) return "UNREACHABLE";
  if (drainBlockers(host).length > 0) return "DRAIN_BLOCKED";
  return drainOf(host) ? "DRAINING" : host.state;
}
