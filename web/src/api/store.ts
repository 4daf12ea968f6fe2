// The objects that the user may see. Only the event stream changes them.
import type { Schema } from "./client";
import { Collection, type Live, type Stored } from "./collection";

export type Backup = Live<Schema["ClusterBackup"]>;
export type Cluster = Live<Schema["Cluster"]>;
export type Deployment = Live<Schema["Deployment"]>;
export type Disk = Live<Schema["Disk"]>;
export type Flavor = Live<Schema["Flavor"]>;
export type Host = Live<Schema["Host"]>;
export type Image = Live<Schema["Image"]>;
export type Orphan = Live<Schema["Orphan"]>;
export type Project = Live<Schema["Project"]>;
export type Replica = Live<Schema["Replica"]>;
export type Subnet = Live<Schema["Subnet"]>;
export type Tenant = Live<Schema["Tenant"]>;
export type Ticket = Live<Schema["ResourceTicket"]>;
export type VM = Live<Schema["VM"]>;
export type WarmPool = Live<Schema["WarmPool"]>;

// The stream has only the recent ones of these. Older ones come from the REST API.
export type AuditEntry = Schema["AuditEntry"];
export type Task = Schema["Task"];

/** collections has all collections by their kind. */
export const collections = new Map<string, Collection>();

function collect<T extends Stored>(kind: string, path = "", nameOf?: (object: T) => string) {
  const collection = new Collection<T>(kind, path, { nameOf });
  collections.set(kind, collection);
  return collection;
}

export const auditEntries = collect<AuditEntry>("audit-entry", "/audit");
export const backups = collect<Schema["ClusterBackup"]>("backup", "/backups");
export const clusters = collect<Schema["Cluster"]>("cluster", "/clusters");
export const dataBackups = collect<Schema["DataBackup"]>("data-backup");
export const deleted = collect<Schema["Deleted"]>("deleted");
export const deployments = collect<Schema["Deployment"]>("deployment");
export const disks = collect<Schema["Disk"]>("persistent-disk", "/disks");
export const flavors = collect<Schema["Flavor"]>("flavor", "/flavors");
export const hosts = collect<Schema["Host"]>("host", "/hosts", (host) => host.name ?? host.address);
export const images = collect<Schema["Image"]>("image", "/images");
export const machines = collect<Schema["Machine"]>("machine");
export const orphans = collect<Schema["Orphan"]>("orphan", "/orphans");
export const projects = collect<Schema["Project"]>("project", "/projects");
export const replicas = collect<Schema["Replica"]>("replica", "/replicas");
export const subnets = collect<Schema["Subnet"]>("subnet", "/subnets");
export const tasks = collect<Task>("task", "/tasks");
export const tenants = collect<Schema["Tenant"]>("tenant", "/tenants");
export const tickets = collect<Schema["ResourceTicket"]>("resource-ticket");
export const vms = collect<Schema["VM"]>("vm", "/vms");
export const warmPools = collect<Schema["WarmPool"]>("warm-pool", "/warm-pools");
export const zones = collect<Schema["Zone"]>("availability-zone");

export const backupsOf = backups.index((backup) => backup.clusterId);
export const clustersIn = clusters.index((cluster) => cluster.projectId);
export const disksIn = disks.index((disk) => disk.projectId);
export const nodesOf = vms.index((vm) => vm.clusterId);
export const projectsOf = projects.index((project) => project.tenantId);
export const tasksOf = tasks.index((task) => task.entity.id);
export const ticketsOf = tickets.index((ticket) => ticket.tenantId);
export const vmsIn = vms.index((vm) => vm.projectId);
export const vmsOn = vms.index((vm) => vm.hostId);
export const volumesOf = disks.index((disk) => disk.clusterId);

export const tenantOf = (projectId: string) => tenants.get(projects.get(projectId)?.tenantId);

/** projectName includes the tenant, because projects of different tenants can share a name. */
export function projectName(id = ""): string {
  return [tenantOf(id)?.name, projects.get(id)?.name].filter(Boolean).join(" / ");
}
