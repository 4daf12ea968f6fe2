// The backups of VMs, disks and volumes, as parts of other pages.
import { Archive, ArchiveRestore } from "lucide-preact";
import { api, on, type Schema } from "../api/client";
import { can, type Live } from "../api/collection";
import { has, kindOf } from "../api/kinds";
import { clustersIn, dataBackups, type Backup, type Disk, type VM } from "../api/store";
import { bytes, dateTime } from "../format";
import { sortBy } from "../lists";
import { ChangeDialog, type Change } from "../parts/ChangeDialog";
import { createdColumn, optional, secondary, stateColumn } from "../parts/columns";
import { NumberInput } from "../parts/fields";
import { deleteAction, protectAction } from "../parts/section";
import { t } from "../text";
import { scheduleTexts } from "../texts/schedule";
import { contentsTexts as text } from "../texts/contents";
import { Actions, type Action } from "../ui/Actions";
import { openDialog } from "../ui/Dialog";
import { Checkbox, Input, Select } from "../ui/Form";
import { Notice } from "../ui/Notice";
import { Card } from "../ui/Page";
import { Table, type Column } from "../ui/Table";

type DataBackup = Live<Schema["DataBackup"]>;
type Part = Schema["BackupPart"] & { id: string };

const sizeColumn = <T,>(title: string, size: (row: T) => number): Column<T> =>
  optional(title, size, (row) => bytes(size(row)));

const sourceColumn = secondary(optional(text.of, (backup: DataBackup) => backup.sourceName));

const columns: Column<DataBackup>[] = [
  { title: t.field.name, layout: "wide", value: (backup) => backup.name },
  stateColumn((backup) => backup.state),
  sourceColumn,
  secondary(sizeColumn(t.field.size, (backup) => backup.size)),
  secondary(sizeColumn(text.added, (backup) => backup.addedSize)),
  createdColumn,
  {
    title: t.actions,
    width: 30,
    value: () => "",
    cell: (backup) => <Actions actions={actionsOf(backup)} />,
  },
];

function actionsOf(backup: DataBackup): Action[] {
  const usable = backup.state === "READY" && can("use", backup);
  return [
    restoreAction(backup),
    ...(usable ? [protectAction(backup, "data-backups")] : []),
    deleteAction(backup, t.backup.deleteHelp, (api) => api.DELETE("/v1/data-backups/{id}", on(backup))),
  ];
}

const restoreAction = (backup: DataBackup, part?: Part): Action => ({
  label: t.backup.restore,
  icon: ArchiveRestore,
  when: backup.state === "READY" && can("use", backup) && (!part || Boolean(part.snapshot)),
  run: () => openDialog(<Restore backup={backup} part={part} />),
});

function backupTable(of?: VM | Disk) {
  const rows = dataBackups.all.filter((backup) => !backup.withCluster && (!of || backup.sourceId === of.id));
  return (
    <Table
      label={text.title}
      rows={sortBy(rows, (backup) => -(backup.createdTime ?? 0))}
      columns={columns.filter((column) => !of || column !== sourceColumn)}
      empty={<p class="muted">{text.empty}</p>}
    />
  );
}

/** Contents shows the backups of a VM or a disk, the volumes in a cluster's backup, or all backups of VMs and disks. */
export default function Contents({ source, backup }: { source?: VM | Disk; backup?: Backup }) {
  if (backup) return <Volumes backup={backup} />;
  if (source) return <OfSource source={source} />;

  const hasAny = dataBackups.all.some((each) => !each.withCluster);
  return hasAny ? <Card title={text.title}>{backupTable()}</Card> : null;
}

function OfSource({ source }: { source: VM | Disk }) {
  const noun = source.kind === "vm" ? "vms" : "disks";
  const { intervalMinutes, keep = 7 } = source.backupSchedule ?? {};
  const actions: Action[] = [
    {
      label: t.backup.changeSchedule,
      when: can("grant", source) && !source.clusterId,
      run: () => openDialog(<Schedule source={source} noun={noun} />),
    },
    {
      label: t.backup.now,
      icon: Archive,
      when: can("change", source),
      run: () => api.POST(`/v1/${noun}/{id}/backups`, { ...on(source), body: {} }),
    },
  ];

  const failure = source.lastBackup?.error;
  return (
    <Card title={t.backup.title} aside={<Actions actions={actions} />}>
      {failure && <Notice tone="warn" title={`${text.lastFailed}: ${failure.message}`} />}
      {!source.clusterId && (
        <p class="muted">
          {intervalMinutes ? t.backup.schedule(intervalMinutes, keep) : t.backup.unscheduled}
        </p>
      )}
      {backupTable(source)}
    </Card>
  );
}

function Schedule({ source, noun }: { source: VM | Disk; noun: "vms" | "disks" }) {
  const { intervalMinutes, keep = 7 } = source.backupSchedule ?? {};
  const change: Change = (api, values) =>
    api.PUT(`/v1/${noun}/{id}/backup_schedule`, {
      ...on(source),
      body: values("enabled")
        ? { intervalMinutes: Number(values("interval")), keep: Number(values("keep")) }
        : {},
    });

  return (
    <ChangeDialog title={t.backup.changeSchedule} verb={t.save} change={change}>
      <Checkbox label={scheduleTexts.enabled} name="enabled" defaultChecked />
      <div class="columns">
        <NumberInput
          label={scheduleTexts.interval}
          name="interval"
          min={5}
          initial={intervalMinutes ?? 1440}
        />
        <NumberInput label={scheduleTexts.keep} name="keep" min={1} initial={keep} />
      </div>
    </ChangeDialog>
  );
}

/** ClusterSelect offers the project's clusters that have volumes, with that of the backup first. */
function ClusterSelect({ of }: { of: { projectId: string; clusterId?: string } }) {
  const usable = clustersIn(of.projectId).filter(
    (each) => has("workloads", kindOf(each)) && can("grant", each),
  );
  const options = sortBy(usable, (each) => (each.id === of.clusterId ? 0 : 1));
  return (
    <Select label={text.into} name="cluster" required options={options.map((each) => [each.id, each.name])} />
  );
}

function Restore({ backup, part }: { backup: DataBackup; part?: Part }) {
  const change: Change = (api, values) =>
    api.POST("/v1/data-backups/{id}/restore", {
      ...on(backup),
      body: {
        name: values("name") || undefined,
        part: part?.name,
        clusterId: values("cluster") || undefined,
      },
    });

  return (
    <ChangeDialog
      title={t.backup.restoreTitle(part?.name ?? backup.name)}
      description={text.restoreHelp(dateTime(backup.createdTime ?? 0))}
      verb={t.backup.restore}
      change={change}
    >
      <Input label={text.copyName} name="name" hint={backup.clusterId && text.claimHint} />
      {backup.clusterId && <ClusterSelect of={backup} />}
    </ChangeDialog>
  );
}

function Volumes({ backup }: { backup: Backup }) {
  if (!backup.podCidr) return null; // only clusters with pods have namespaces and volumes

  const data = dataBackups.get(backup.id);
  const usable = backup.state === "READY" && can("use", backup);
  const actions: Action[] = [
    { label: text.restoreNamespace, when: usable, run: () => openDialog(<Namespace backup={backup} />) },
    {
      label: text.restoreAll,
      when: usable && data?.state === "READY" && !backup.clusterDeletedTime,
      run: () => openDialog(<WholeCluster backup={backup} />),
    },
  ];

  const partColumns: Column<Part>[] = [
    { title: t.field.name, layout: "wide", value: (part) => part.name },
    sizeColumn(t.field.size, (part) => part.size),
    optional(text.consistency, (part) =>
      part.snapshot && part.consistency ? text.consistencies[part.consistency] : text.notSaved,
    ),
    {
      title: t.actions,
      layout: "wide",
      value: () => "",
      cell: (part) => data && <Actions actions={[restoreAction(data, part)]} />,
    },
  ];

  return (
    <Card title={text.volumes} aside={<Actions actions={actions} />}>
      {data?.warnings?.map(({ message }) => (
        <Notice key={message} tone="warn" title={message} />
      ))}
      <Table
        label={text.volumes}
        rows={data?.parts.map((part) => ({ ...part, id: part.diskId })) ?? []}
        columns={partColumns}
        empty={<p class="muted">{text.noVolumes}</p>}
      />
    </Card>
  );
}

function Namespace({ backup }: { backup: Backup }) {
  const change: Change = (api, values) =>
    api.POST("/v1/backups/{id}/restore_namespace", {
      ...on(backup),
      body: {
        namespace: values("namespace"),
        name: values("name") || undefined,
        clusterId: values("cluster"),
      },
    });

  return (
    <ChangeDialog
      title={text.restoreNamespace}
      description={text.namespaceHelp}
      verb={t.backup.restore}
      change={change}
    >
      <Input label={text.namespace} name="namespace" required />
      <Input label={text.copyName} name="name" />
      <ClusterSelect of={backup} />
    </ChangeDialog>
  );
}

function WholeCluster({ backup }: { backup: Backup }) {
  const change: Change = (api) =>
    api.POST("/v1/clusters/{id}/restore", {
      ...on({ id: backup.clusterId }),
      body: { backupId: backup.id, replaceVolumes: true },
    });

  return (
    <ChangeDialog
      title={text.restoreAll}
      description={t.backup.restoreHelp(dateTime(backup.createdTime ?? 0))}
      verb={t.backup.restore}
      destroys={backup.clusterName}
      change={change}
    />
  );
}
