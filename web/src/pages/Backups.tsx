import { Archive, ArchiveRestore, Download } from "lucide-preact";
import { api, on, type Schema } from "../api/client";
import { can } from "../api/collection";
import { has, kindOf } from "../api/kinds";
import { backups, backupsOf, clusters, projects, type Backup, type Cluster } from "../api/store";
import { bytes, dateTime } from "../format";
import { sortBy } from "../lists";
import {
  commonFacts,
  createdColumn,
  factsFrom,
  nameColumn,
  optional,
  projectColumn,
  stateColumn,
} from "../parts/columns";
import { linkTo } from "../parts/links";
import {
  deleteAction,
  detail,
  ListPage,
  Nothing,
  protectAction,
  section,
  type Section,
} from "../parts/section";
import { software } from "../parts/tables";
import { t } from "../text";
import { Actions, type Action } from "../ui/Actions";
import { openDialog } from "../ui/Dialog";
import { Facts, Page } from "../ui/Page";
import { download } from "../ui/save";
import { Table, type Column } from "../ui/Table";
import { canChangeNow } from "./clusters/actions";
import { BackupSchedule, Contents } from "./later";
import { canRestore, copyAction, Restore, restoreToTimeAction } from "./Restore";

export const backupSection: Section<Schema["ClusterBackup"]> = section({
  ...t.backup,
  icon: Archive,
  collection: backups,
  List: () => (
    <ListPage of={backupSection} columns={columns} rows={latestFirst(backups.all)} actionsOf={backupActions}>
      <Contents />
    </ListPage>
  ),
  Detail: detail(backups, BackupPage),
});

const latestFirst = (list: Backup[]) => sortBy(list, (backup) => -(backup.createdTime ?? 0));

const columns: Column<Backup>[] = [
  nameColumn(backups),
  stateColumn((backup) => backup.state),
  optional(
    t.field.cluster,
    (backup) => backup.clusterName,
    (backup) => linkTo(clusters, backup.clusterId, backup.clusterName),
  ),
  optional(
    t.field.type,
    (backup) =>
      (backup.scheduled ? t.backup.scheduled : t.backup.manual) + (backup.baseId ? t.backup.incremental : ""),
  ),
  optional(
    t.field.size,
    (backup) => backup.size,
    (backup) => bytes(backup.size),
  ),
  createdColumn,
];

function backupActions(backup: Backup): Action[] {
  const usable = backup.state === "READY" && can("use", backup);
  return [
    {
      label: t.backup.restore,
      icon: ArchiveRestore,
      when: usable && canRestore(backup),
      run: () => openDialog(<Restore backup={backup} />),
    },
    copyAction(backup),
    restoreToTimeAction(backup.clusterId),
    {
      label: t.backup.download,
      icon: Download,
      when: usable,
      run: () => download(backup.name, `/v1/backups/${backup.id}/content`),
    },
    ...(usable ? [protectAction(backup, "backups")] : []),
    deleteAction(backup, t.backup.deleteHelp, (api) => api.DELETE("/v1/backups/{id}", on(backup))),
  ];
}

const keptAfterDeletion = 30 * 24 * 60 * 60 * 1000;

const expiryOf = ({ scheduled, clusterDeletedTime }: Backup) =>
  scheduled && clusterDeletedTime ? dateTime(clusterDeletedTime + keptAfterDeletion) : undefined;

function BackupPage({ of: backup }: { of: Backup }) {
  const clusterGone = clusters.synced && !clusters.get(backup.clusterId);
  const summary = can("use", backup) ? clusterGone && t.backup.clusterGone : t.backup.ownersOnly;
  return (
    <Page
      title={backup.name}
      parent={backupSection}
      state={backup.state}
      summary={summary}
      actions={backupActions(backup)}
    >
      <Facts
        facts={[
          ...factsFrom([projectColumn, ...columns], backup),
          [t.backup.deletedProject, !projects.get(backup.projectId) && backup.projectName],
          [t.backup.expires, expiryOf(backup)],
          [t.field.version, software(backup)],
          [t.backup.base, backup.baseId && linkTo(backups, backup.baseId)],
          [t.backup.storedOn, backup.bucketId ? t.backup.inBucket : t.backup.onServers],
          ...commonFacts(backup),
        ]}
      />
      <Contents backup={backup} />
    </Page>
  );
}

export const supportsBackups = (cluster: Cluster) => has("backups", kindOf(cluster));

export const scheduleOf = (cluster: Cluster) => ({
  intervalMinutes: 60,
  keep: 24,
  ...cluster.backupSchedule,
});

export const hasChangeLog = (cluster: Cluster) => has("changeLog", kindOf(cluster));

/** retentionOf returns for how many minutes the change log of a cluster is kept. */
export function retentionOf(cluster: Cluster): number {
  const { intervalMinutes, keep, retentionMinutes } = scheduleOf(cluster);
  return retentionMinutes ?? Math.max(keep * intervalMinutes, cluster.formerRetentionMinutes ?? 0);
}

export const hasTests = (cluster: Cluster) => has("restoreTests", kindOf(cluster));

export function ClusterBackups({ cluster }: { cluster: Cluster }) {
  const { disabled, intervalMinutes, keep } = scheduleOf(cluster);
  const { passedTime, passedSeconds = 0 } = cluster.restoreTests ?? {};
  return (
    <>
      <div class="toolbar">
        <p class="muted">
          {disabled ? t.backup.unscheduled : t.backup.schedule(intervalMinutes, keep)}
          {!disabled && hasChangeLog(cluster) && ` ${t.backup.retained(retentionOf(cluster))}`}
          {passedTime && ` ${t.backup.tested(dateTime(passedTime), passedSeconds)}`}
        </p>
        <Actions
          actions={[
            {
              label: t.backup.changeSchedule,
              when: can("grant", cluster),
              run: () => openDialog(<BackupSchedule cluster={cluster} />),
            },
            {
              label: t.backup.testNow,
              when: hasTests(cluster) && canChangeNow(cluster),
              run: () => api.POST("/v1/clusters/{id}/restore_tests", on(cluster)),
            },
            restoreToTimeAction(cluster.id),
            {
              label: t.backup.now,
              icon: Archive,
              when: canChangeNow(cluster) && !cluster.runningBackup,
              run: () => api.POST("/v1/clusters/{id}/backups", { ...on(cluster), body: {} }),
            },
          ]}
        />
      </div>
      <Table
        label={t.backup.title}
        rows={latestFirst(backupsOf(cluster.id))}
        columns={columns}
        empty={<Nothing in={backupSection} />}
      />
    </>
  );
}
