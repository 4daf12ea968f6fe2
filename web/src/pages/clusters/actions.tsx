import { CircleArrowUp, Play, Scaling, SlidersHorizontal, Trash2 } from "lucide-preact";
import { useState } from "preact/hooks";
import { api, on, type Api } from "../../api/client";
import { can } from "../../api/collection";
import { has, kindOf } from "../../api/kinds";
import { images, tasks, volumesOf, type Cluster } from "../../api/store";
import { shellWord } from "../../format";
import { compare } from "../../lists";
import { ChangeDialog, type Change } from "../../parts/ChangeDialog";
import { versionOptions } from "../../parts/fields";
import { protectAction } from "../../parts/section";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { SameCommand } from "../../ui/Copy";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Checkbox, Select, type Values } from "../../ui/Form";
import { scopeFlags } from "./command";
import { kubeconfigAction } from "./Connect";
import { drainFrom, DrainOptions, type Drain } from "./drain";
import { groupsOf, resizeGroup } from "./groups";
import { recoverAction } from "./Recover";
import { GroupSize } from "./sizes";
import { UpdateCluster } from "../later";

export const canChangeNow = (cluster: Cluster) =>
  can("change", cluster) &&
  (cluster.state === "READY" || (cluster.state === "RECOVERABLE_ERROR" && Boolean(cluster.endpoint)));

/** canResizeNow also allows a resize that supersedes the running one. */
export function canResizeNow(cluster: Cluster) {
  // A task can arrive after its cluster, and the button must not flicker in between.
  const operation = tasks.get(cluster.taskId)?.operation ?? "RESIZE_CLUSTER";
  const supersedes = cluster.state === "RESIZING" && ["RESIZE_CLUSTER", "CANCEL_TASK"].includes(operation);
  return canChangeNow(cluster) || (supersedes && can("change", cluster));
}

export function clusterActions(cluster: Cluster): Action[] {
  return [
    {
      label: t.resize,
      icon: Scaling,
      when: canResizeNow(cluster) && Boolean(kindOf(cluster)),
      run: () => openDialog(<ResizeCluster cluster={cluster} />),
    },
    {
      label: t.update.action,
      icon: SlidersHorizontal,
      when:
        can("grant", cluster) &&
        Boolean(cluster.endpoint && kindOf(cluster)) &&
        cluster.state !== "PENDING_DELETE",
      run: () => openDialog(<UpdateCluster cluster={cluster} />),
    },
    {
      label: t.cluster.upgrade,
      icon: CircleArrowUp,
      when: canChangeNow(cluster) && otherVersions(cluster).length > 0,
      run: () => openDialog(<Upgrade cluster={cluster} />),
    },
    protectAction(cluster, "clusters"),
    deleteClusterAction(cluster),
    kubeconfigAction(cluster),
    resumeAction(cluster),
    recoverAction(cluster),
  ];
}

export function resumeAction(cluster: Cluster): Action {
  return {
    label: t.resume,
    icon: Play,
    variant: "primary",
    when: can("change", cluster) && cluster.state === "RECOVERABLE_ERROR",
    // A cluster that has never served has nothing to drain.
    run: () => (cluster.endpoint ? openDialog(<Resume cluster={cluster} />) : resume(cluster)),
  };
}

function resume({ id }: Cluster, query?: Drain) {
  return api.POST("/v1/clusters/{id}/resume", { params: { path: { id }, query } });
}

function Resume({ cluster }: { cluster: Cluster }) {
  return (
    <FormDialog
      title={t.cluster.resumeTitle(cluster.name)}
      verb={t.resume}
      send={(values) => resume(cluster, drainFrom(values))}
    >
      <DrainOptions resumed={cluster} />
    </FormDialog>
  );
}

export function deleteClusterAction(cluster: Cluster): Action {
  return {
    label: t.delete,
    icon: Trash2,
    when: can("delete", cluster) && cluster.state !== "PENDING_DELETE",
    bulk: {
      send: () => deleteCluster(api, cluster),
      description: t.cluster.deleteHelp,
      destroys: (api) => deleteCluster(api, cluster),
    },
    run: () => openDialog(<DeleteCluster cluster={cluster} />),
  };
}

/** ResizeCluster changes one group of nodes, because the API changes only one at a time. */
function ResizeCluster({ cluster }: { cluster: Cluster }) {
  const groups = groupsOf(cluster);
  const [index, setIndex] = useState("0");
  const group = groups[Number(index)]!;
  return (
    <ChangeDialog
      title={t.resizeTitle(cluster.name)}
      description={t.cluster.resizeHelp}
      verb={t.resize}
      change={(api, values) => resizeGroup(api, group, Number(values("count")), drainFrom(values))}
    >
      <div class="columns">
        <Select
          label={t.cluster.group}
          options={groups.map(({ title }, i) => [String(i), title])}
          value={index}
          onValue={setIndex}
        />
        <GroupSize key={index} group={group} autofocus />
      </div>
      <DrainOptions />
    </ChangeDialog>
  );
}

/** otherVersions includes older ones only for a failed cluster, which may need to roll back. */
function otherVersions({ type, imageId, version, state, upgradeCanceled }: Cluster) {
  const isOlder = (id: string) => compare(images.get(id)?.nodeImage?.version, version) < 0;
  const isUnfinished = upgradeCanceled || images.get(imageId)?.nodeImage?.version !== version;
  return versionOptions(type).filter(
    ([id]) => (id !== imageId || isUnfinished) && (state !== "READY" || !isOlder(id)),
  );
}

function Upgrade({ cluster }: { cluster: Cluster }) {
  // An upgrade must stay the way out of a failed or stuck one.
  const isChecked = cluster.state === "READY";
  const change: Change = (api, values) => {
    const body = { newImageId: values("image"), ...drainFrom(values) };
    return isChecked && !values("skipChecks")
      ? api.POST("/v1/clusters/{id}/check_upgrade", { ...on(cluster), body: { ...body, start: true } })
      : api.POST("/v1/clusters/{id}/change_version", { ...on(cluster), body });
  };
  return (
    <ChangeDialog
      title={t.cluster.upgradeTitle(cluster.name)}
      description={t.cluster.upgradeHelp}
      verb={t.cluster.upgrade}
      change={change}
    >
      <Select
        label={t.field.version}
        name="image"
        options={otherVersions(cluster)}
        hint={t.currently(cluster.version)}
      />
      {isChecked && (
        <Checkbox name="skipChecks" label={t.cluster.skipChecks} hint={t.cluster.skipChecksHint} />
      )}
      <DrainOptions />
      <SameCommand
        text={`pleiad cluster change-version ${shellWord(cluster.name)} ${scopeFlags(cluster.projectId)} --image-id IMAGE`}
      />
    </ChangeDialog>
  );
}

function deleteCluster(api: Api, { id }: Cluster, values?: Values) {
  const query = {
    volumes: values?.("deleteVolumes") ? ("delete" as const) : ("keep" as const),
    skipLastBackup: Boolean(values?.("skipLastBackup")),
  };
  return api.DELETE("/v1/clusters/{id}", { params: { path: { id }, query } });
}

function DeleteCluster({ cluster }: { cluster: Cluster }) {
  const volumes = volumesOf(cluster.id).length;
  const hasDataDisks = kindOf(cluster)?.roles.some((role) => role.dataDiskGb);
  const noun = hasDataDisks ? t.cluster.dataDisk : t.cluster.volume;
  return (
    <ChangeDialog
      title={t.deleteTitle(cluster.name)}
      description={t.cluster.deleteHelp}
      verb={t.delete}
      destroys={cluster.name}
      change={(api, values) => deleteCluster(api, cluster, values)}
    >
      {volumes > 0 && (
        <Checkbox
          name="deleteVolumes"
          label={t.cluster.deleteVolumes(volumes, noun)}
          hint={t.cluster.keptVolumes}
        />
      )}
      {has("backups", kindOf(cluster)) && <Checkbox name="skipLastBackup" label={t.losses.skipBackup} />}
    </ChangeDialog>
  );
}
