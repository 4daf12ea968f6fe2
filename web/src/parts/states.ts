// The states that the page shows. They refine the API's states with what else is known.
import { clusters, tasksOf, vmsOn, type Cluster, type Host, type VM } from "../api/store";

export const isOpen = (task: { state: string }) => task.state === "QUEUED" || task.state === "STARTED";

export const taskState = (task: { state: string }) => (task.state === "STARTED" ? "IN_PROGRESS" : task.state);

export function clusterState(cluster: Cluster): string {
  const failing = cluster.conditions?.some((c) => c.type.endsWith("Ready") && c.status === "False");
  return cluster.state === "READY" && failing ? "DEGRADED" : cluster.state;
}

export function vmState(vm: VM): string {
  if (vm.deleting) return "PENDING_DELETE";
  return vm.leaving ? "LEAVING" : vm.state;
}

export const drainOf = (host: Host) =>
  tasksOf(host.id).find((task) => task.operation === "ENTER_MAINTENANCE_MODE" && isOpen(task));

/** drainBlockers returns the VMs that a drain cannot move: standalone ones, and nodes of failed clusters. */
export function drainBlockers(host: Host): VM[] {
  if (!drainOf(host)) return [];
  const stays = (vm: VM) => !vm.clusterId || clusters.get(vm.clusterId)?.state.endsWith("_ERROR");
  return vmsOn(host.id).filter((vm) => !vm.deleting && stays(vm));
}

export function hostState(host: Host): string {
  if (host.conditions?.some((c) => c.type === "Reachable" && c.status === "False")) return "UNREACHABLE";
  if (drainBlockers(host).length > 0) return "DRAIN_BLOCKED";
  return drainOf(host) ? "DRAINING" : host.state;
}
