// The columns of the nouns that appear on several pages.
import { CircleArrowUp } from "lucide-preact";
import { clusters, disks, vms, type Cluster, type Disk, type VM } from "../api/store";
import { bytes, GiB } from "../format";
import { t } from "../text";
import { Loading } from "../ui/Page";
import { FilterTable, type Column } from "../ui/Table";
import { createdColumn, hostColumn, nameColumn, optional, projectColumn, stateColumn } from "./columns";
import { sizeOf } from "./fields";
import { typeTitle } from "./kinds";
import { linkTo } from "./links";
import { clusterState, vmState } from "./states";

const nodeCount = (cluster: Cluster) =>
  cluster.controlPlane.count + (cluster.etcd?.count ?? 0) + cluster.workerCount;

export const software = ({ type, version }: Pick<Cluster, "type" | "version">) =>
  `${typeTitle(type)} ${version}`;

function Version({ cluster }: { cluster: Cluster }) {
  const newer = cluster.newerImage;
  const label = t.cluster.upgradeTo(newer?.version === cluster.version ? newer.name : (newer?.version ?? ""));
  return (
    <div class="upgrade">
      <span>{software(cluster)}</span>
      {newer && (
        <i role="img" aria-label={label} title={label}>
          <CircleArrowUp />
        </i>
      )}
    </div>
  );
}

const state = stateColumn(clusterState);

/** The state does not tell operations apart, so their titles stand below it. */
const stateAndOperations: Column<Cluster> = {
  ...state,
  cell: (cluster) => (
    <>
      {state.cell?.(cluster)}
      {cluster.operations && <small class="muted">{cluster.operations.map((o) => o.title).join(", ")}</small>}
    </>
  ),
};

export const clusterColumns: Column<Cluster>[] = [
  nameColumn(clusters),
  stateAndOperations,
  projectColumn,
  optional(t.field.nodes, nodeCount),
  optional<Cluster>(t.field.version, software, (cluster) => <Version cluster={cluster} />),
  createdColumn,
];

export const addressColumn = optional<VM>(t.field.address, (vm) =>
  vm.networks?.map((network) => network.ipAddress).join(" "),
);

const vmName = nameColumn(vms);

/** The image of a container stands below its name, without its registry and path. */
const nameAndImage: Column<VM> = {
  ...vmName,
  cell: (vm) => (
    <>
      {vmName.cell?.(vm)}
      {vm.containerImage && (
        <small class="muted" title={vm.containerImage}>
          {vm.containerImage.split("/").pop()}
        </small>
      )}
    </>
  ),
};

export const vmColumns: Column<VM>[] = [
  nameAndImage,
  stateColumn(vmState),
  projectColumn,
  optional(
    t.field.cluster,
    (vm) => clusters.get(vm.clusterId)?.name,
    (vm) => linkTo(clusters, vm.clusterId),
  ),
  hostColumn,
  addressColumn,
  optional<VM>(t.field.size, sizeOf),
];

export const diskColumns: Column<Disk>[] = [
  nameColumn(disks),
  stateColumn((disk) => disk.state),
  projectColumn,
  optional(
    t.field.size,
    (disk) => disk.capacityGb,
    (disk) => bytes(disk.capacityGb * GiB),
  ),
  optional(
    t.disk.attachedTo,
    (disk) => vms.get(disk.vms[0])?.name,
    (disk) => linkTo(vms, disk.vms[0]),
  ),
  optional(t.disk.claim, (disk) => disk.claim),
];

export function ClusterTable({ rows }: { rows: Cluster[] }) {
  return (
    <FilterTable
      label={t.cluster.title}
      rows={rows}
      columns={clusterColumns}
      empty={clusters.synced ? t.cluster.empty : <Loading />}
    />
  );
}

export function VMTable({ rows }: { rows: VM[] }) {
  return (
    <FilterTable
      label={t.vm.title}
      rows={rows}
      columns={vmColumns}
      empty={vms.synced ? t.vm.empty : <Loading />}
    />
  );
}

export function DiskTable({ rows }: { rows: Disk[] }) {
  return (
    <FilterTable
      label={t.disk.title}
      rows={rows}
      columns={diskColumns}
      empty={disks.synced ? t.disk.empty : <Loading />}
    />
  );
}
