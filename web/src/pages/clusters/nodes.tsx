import { Download, Replace, RotateCw, ScrollText, SquareTerminal } from "lucide-preact";
import { api } from "../../api/client";
import { can } from "../../api/collection";
import { clusters, vms, type Cluster, type VM } from "../../api/store";
import { ChangeDialog } from "../../parts/ChangeDialog";
import { navigate } from "../../router";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Checkbox } from "../../ui/Form";
import { download } from "../../ui/save";
import { canChangeNow } from "./actions";
import { drainFrom, DrainOptions } from "./drain";

/** canEnter reports whether the user has a permission on the cluster of a node that is running. */
export function canEnter(vm: VM, permission: "connect" | "console") {
  const cluster = clusters.get(vm.clusterId);
  return cluster !== undefined && can(permission, cluster) && vm.state === "STARTED" && !vm.deleting;
}

/** nodeViews lead to the tabs of a node's own page. */
export function nodeViews(vm: VM): Action[] {
  const open = (tab: string) => () => navigate(`${vms.href(vm.id)}?tab=${tab}`);
  return [
    { label: t.tabs.logs, icon: ScrollText, when: canEnter(vm, "connect"), run: open("logs") },
    { label: t.tabs.shell, icon: SquareTerminal, when: canEnter(vm, "console"), run: open("shell") },
  ];
}

export function nodeActions(vm: VM): Action[] {
  const cluster = clusters.get(vm.clusterId);
  if (!cluster || !canChangeNow(cluster) || vm.deleting) return [];
  const params = { path: { id: cluster.id, node: vm.id } };
  const restart = (
    <FormDialog
      title={t.node.restartTitle(vm.name)}
      description={t.node.restartHelp}
      verb={t.node.restart}
      send={(values) =>
        api.POST("/v1/clusters/{id}/nodes/{node}/restart", {
          params,
          body: { force: Boolean(values("force")) },
        })
      }
    >
      {(!vm.pool || vm.pool === "etcd") && (
        <Checkbox name="force" label={t.node.force} hint={t.node.forceHint} />
      )}
    </FormDialog>
  );
  const replace = (
    <ChangeDialog
      title={t.node.replaceTitle(vm.name)}
      description={t.node.replaceHelp}
      verb={t.node.replace}
      change={(api, values) =>
        api.POST("/v1/clusters/{id}/nodes/{node}/replace", { params, body: drainFrom(values) })
      }
    >
      <DrainOptions />
    </ChangeDialog>
  );
  const isIdle = !cluster.runningAction && !cluster.runningRestart;
  return [
    {
      label: t.node.restart,
      icon: RotateCw,
      when: isIdle && vm.state === "STARTED",
      run: () => openDialog(restart),
    },
    { label: t.node.replace, icon: Replace, when: isIdle, run: () => openDialog(replace) },
  ];
}

export function supportBundleAction(cluster: Cluster): Action {
  return {
    label: t.node.supportBundle,
    icon: Download,
    when: can("view", cluster),
    run: () => download(`${cluster.name}-support.tar.gz`, `/v1/clusters/${cluster.id}/support-bundle`),
  };
}
