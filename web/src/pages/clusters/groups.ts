// The groups of a cluster's nodes, named by the roles of its type.
import { on, type Api, type Schema } from "../../api/client";
import { allowedCounts, kindOf, roleIn, type Role } from "../../api/kinds";
import type { Cluster } from "../../api/store";
import { roleTitle } from "../../parts/kinds";
import { t } from "../../text";
import type { Drain } from "./drain";

type Pool = Schema["Pool"];

/** A Group has nodes of one role and flavor. The API resizes one group at a time. */
export interface Group {
  cluster: Cluster;
  role: Role;
  title: string;
  nodes: Schema["NodeGroup"];
  /** The allowed numbers of nodes. Default: any. */
  counts?: number[];
  pool?: Pool;
}

export type PoolGroup = Group & { pool: Pool };

export const workerPools = (cluster: Cluster) => cluster.pools.filter((pool) => !pool.role);

/** poolsOf leaves out the empty pool that a cluster has if its type has no workers. */
export function poolsOf(cluster: Cluster): PoolGroup[] {
  const kind = kindOf(cluster);
  const severalPools = workerPools(cluster).length > 1;
  return cluster.pools.flatMap((pool) => {
    const role = pool.role ? kind?.roles.find(({ name }) => name === pool.role) : roleIn("workers", kind);
    if (!role) return [];
    const group = { cluster, role, pool, nodes: pool };
    if (!pool.role && severalPools) return { ...group, title: t.pool.named(pool.name) };
    return { ...group, title: roleTitle(role), counts: role.counts };
  });
}

/** groupsOf lists the groups that users can resize, starting with the workers. */
export function groupsOf(cluster: Cluster): Group[] {
  const kind = kindOf(cluster);
  const [controlPlane, service] = [roleIn("controlPlane", kind), roleIn("service", kind)];
  const hasServiceNodes = Boolean(cluster.etcd?.count || cluster.etcdClusterId);
  const pools = poolsOf(cluster);
  const groups: Group[] = pools.filter(({ pool }) => !pool.role);
  function add(role: Role, nodes: Schema["NodeGroup"], counts?: number[]) {
    groups.push({ cluster, role, nodes, counts, title: roleTitle(role) });
  }
  if (kind && controlPlane)
    add(controlPlane, cluster.controlPlane, allowedCounts(controlPlane, kind, hasServiceNodes));
  // A running cluster can neither get its first service node nor lose its last.
  if (service && cluster.etcd?.count) add(service, cluster.etcd, service.counts?.filter(Boolean));
  return [...groups, ...pools.filter(({ pool }) => pool.role)];
}

export const onPool = (cluster: Cluster, pool: Pool) => ({
  params: { path: { id: cluster.id, pool: pool.name } },
});

export function resizePool(api: Api, cluster: Cluster, pool: Pool, body: Schema["PoolResizeOperation"]) {
  return api.POST("/v1/clusters/{id}/pools/{pool}/resize", { ...onPool(cluster, pool), body });
}

export function resizeGroup(api: Api, { cluster, role, pool }: Group, count: number, drain: Drain) {
  if (pool && !pool.role) return resizePool(api, cluster, pool, { count, ...drain });
  const body = { role: role.name, newCount: count, ...drain };
  return api.POST("/v1/clusters/{id}/resize", { ...on(cluster), body });
}
