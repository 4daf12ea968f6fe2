import { ArrowRightFromLine, Pause, Play } from "lucide-preact";
import { api, on } from "../../api/client";
import { can } from "../../api/collection";
import { clusters, projectName, vms, vmsOn, type Host, type VM } from "../../api/store";
import { shellWord } from "../../format";
import { ChangeDialog } from "../../parts/ChangeDialog";
import { linkTo } from "../../parts/links";
import { canMove, drainBlockers, drainOf, immovableOn, whyItStays } from "../../parts/states";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { SameCommand } from "../../ui/Copy";
import { openDialog } from "../../ui/Dialog";
import { Notice } from "../../ui/Notice";

const canChangeIn = (host: Host, ...states: string[]) => can("change", host) && states.includes(host.state);

export function suspendAction(host: Host): Action {
  return {
    label: t.host.suspend,
    icon: Pause,
    when: canChangeIn(host, "READY"),
    run: () => api.POST("/v1/hosts/{id}/suspend", on(host)),
  };
}

export function drainActions(host: Host): Action[] {
  return [
    {
      label: t.host.drain,
      icon: ArrowRightFromLine,
      when: canChangeIn(host, "READY", "SUSPENDED") && !drainOf(host),
      run: () => openDialog(<Drain host={host} />),
    },
    {
      label: t.host.resume,
      icon: Play,
      when: canChangeIn(host, "SUSPENDED", "MAINTENANCE"),
      run: () => api.POST("/v1/hosts/{id}/exit_maintenance", on(host)),
    },
  ];
}

function Drain({ host }: { host: Host }) {
  // The machines of containers stay until their owners remove them.
  const moving = vmsOn(host.id).filter((vm) => !vm.deleting && canMove(vm) && (!vm.solo || vm.spare));
  const standalone = moving.filter((vm) => !vm.clusterId && !vm.spare).length;
  return (
    <ChangeDialog
      title={`${t.host.drain} ${host.name}`}
      description={t.host.drainHelp(moving.length - standalone)}
      verb={t.host.drain}
      change={(api) => api.POST("/v1/hosts/{id}/enter_maintenance", on(host))}
    >
      {standalone > 0 && <p>{t.host.standalone(standalone)}</p>}
      <Immovable list={immovableOn(host)} />
      <SameCommand text={`pleiad host enter-maintenance ${shellWord(host.name)}`} />
    </ChangeDialog>
  );
}

export const DrainBlockers = ({ host }: { host: Host }) => <Immovable list={drainBlockers(host)} />;

const maxListed = 5;

/** Immovable links to the first few VMs that hold up a drain, and says why they do. */
function Immovable({ list }: { list: VM[] }) {
  if (list.length === 0) return null;
  return (
    <Notice tone="warn" title={t.host.blocked(list.length)}>
      {list.slice(0, maxListed).map((vm) => (
        <p key={vm.id}>
          {linkTo(vms, vm.id)} · {projectName(vm.projectId)}
          <small>
            {vm.clusterId ? t.host.failedNode(clusters.get(vm.clusterId)?.name ?? "") : whyItStays(vm)}
          </small>
        </p>
      ))}
      {list.length > maxListed && <p>{t.host.andMore(list.length - maxListed)}</p>}
      <p>{t.host.untilEmpty}</p>
    </Notice>
  );
}
