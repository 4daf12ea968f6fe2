import { History } from "lucide-preact";
import { useState } from "preact/hooks";
import { api, on, type Api } from "../api/client";
import { can } from "../api/collection";
import { backupsOf, clusters, projects, tenants, type Backup } from "../api/store";
import { dateTime } from "../format";
import { sortBy } from "../lists";
import { ChangeDialog, Losses, type Change } from "../parts/ChangeDialog";
import { navigate } from "../router";
import { t } from "../text";
import type { Action } from "../ui/Actions";
import { FormDialog, openDialog } from "../ui/Dialog";
import { Checkbox, Input, Select, type Values } from "../ui/Form";
import { createClusterAction } from "./clusters/Create";

export const canRestore = (backup: Backup) => can("grant", clusters.get(backup.clusterId));

/** projectFor returns the backup's project. If that is deleted, it returns another that can use the backup. */
function projectFor({ projectId, tenantId }: Backup) {
  const hasTenant = !!tenants.get(tenantId);
  const others = projects.all.filter(
    (project) => project.tenantId && (!hasTenant || project.tenantId === tenantId),
  );
  return projects.get(projectId) ?? others.find((project) => can("create", project));
}

export function copyAction(backup: Backup, time?: string): Action {
  const project = projectFor(backup);
  return {
    ...createClusterAction(`?project=${project?.id}&backup=${backup.id}${time ? `&time=${time}` : ""}`),
    label: t.backup.copy,
    when: backup.state === "READY" && can("use", backup) && can("create", project),
  };
}

function restore(api: Api, values: Values, backup: Backup, time?: string) {
  const body = { backupId: backup.id, time, skipLastBackup: Boolean(values("skipLastBackup")) };
  return api.POST("/v1/clusters/{id}/restore", { ...on({ id: backup.clusterId }), body });
}

const SkipLastBackup = () => <Checkbox name="skipLastBackup" label={t.losses.skipBackup} />;

export function Restore({ backup }: { backup: Backup }) {
  return (
    <ChangeDialog
      title={t.backup.restoreTitle(backup.clusterName)}
      description={t.backup.restoreHelp(dateTime(backup.createdTime))}
      verb={t.backup.restore}
      destroys={backup.clusterName}
      change={(api, values) => restore(api, values, backup)}
      then={() => navigate(clusters.href(backup.clusterId))}
    >
      <SkipLastBackup />
    </ChangeDialog>
  );
}

/** startOf returns the first whole second that a backup can reach. */
const startOf = (backup: Backup) => Math.ceil((backup.receivedTime ?? 0) / 1000) * 1000;
const endOf = (backup: Backup) => Math.max(backup.recoverableUntil ?? 0, startOf(backup));

/** continued returns the backups that a change log continues, newest first. */
const continued = (clusterId: string) =>
  sortBy(
    backupsOf(clusterId).filter((backup) => backup.recoverableUntil),
    (backup) => -startOf(backup),
  );

/** periods joins the backups whose changes reach the next one. */
function periods(list: Backup[]): string[] {
  const all: [from: number, until: number][] = [];
  for (const backup of list) {
    const later = all.at(-1);
    if (later && endOf(backup) + 1000 > later[0]) later[0] = startOf(backup);
    else all.push([startOf(backup), endOf(backup)]);
  }
  return all.map(([from, until]) => t.backup.period(dateTime(from), dateTime(until)));
}

/** localTime formats a time for an input of the type datetime-local. */
const localTime = (time: number) =>
  new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);

export function restoreToTimeAction(clusterId: string): Action {
  const [newest] = continued(clusterId);
  return {
    label: t.backup.toTime,
    icon: History,
    when: !!newest && can("use", newest) && (canRestore(newest) || copyAction(newest).when),
    run: () => newest && openDialog(<RestoreToTime newest={newest} />),
  };
}

function RestoreToTime({ newest }: { newest: Backup }) {
  const list = continued(newest.clusterId);
  const canCopy = copyAction(newest).when;
  const [inPlace, setInPlace] = useState(!canCopy);
  const backupBefore = (text: string) => list.find((backup) => startOf(backup) <= Date.parse(text));
  function chosen(values: Values): [Backup, string] {
    return [backupBefore(values("time")) ?? newest, new Date(values("time") || endOf(newest)).toISOString()];
  }
  const change: Change = (api, values) => restore(api, values, ...chosen(values));
  async function send(values: Values) {
    if (!inPlace) return copyAction(...chosen(values)).run();
    await change(api, values);
    navigate(clusters.href(newest.clusterId));
  }
  return (
    <FormDialog
      title={t.backup.restoreTitle(newest.clusterName)}
      description={inPlace ? t.backup.restoreHelp(t.backup.thatTime) : t.backup.copyHelp}
      verb={inPlace ? t.backup.restore : t.backup.copy}
      destroys={inPlace ? newest.clusterName : undefined}
      send={send}
    >
      <Input
        label={t.backup.time(Intl.DateTimeFormat().resolvedOptions().timeZone)}
        hint={t.backup.saved(periods(list))}
        name="time"
        type="datetime-local"
        step={1}
        required
        defaultValue={localTime(endOf(newest))}
        check={(text) => (backupBefore(text) ? "" : t.backup.tooEarly)}
      />
      {canCopy && canRestore(newest) && (
        <Select
          label={t.backup.into}
          options={[
            ["new", t.backup.intoNew],
            ["same", t.backup.intoSame],
          ]}
          onValue={(value) => setInPlace(value === "same")}
        />
      )}
      {inPlace && <SkipLastBackup />}
      {inPlace && <Losses of={[change]} />}
    </FormDialog>
  );
}
