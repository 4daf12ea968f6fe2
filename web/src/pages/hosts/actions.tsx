import { ArrowRightFromLine, Pause, Play } from "lucide-preact";
import { api, on } from "../../api/client";
import { can } from "../../api/collection";
import { projectName, vms, vmsOn, type Host } from "../../api/store";
import { linkTo } from "../../parts/links";
import { drainBlockers, drainOf } from "../../parts/states";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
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
  const all = vmsOn(host.id);
  const nodes = all.filter((vm) => vm.clusterId).length;
  return (
    <FormDialog
      title={`${t.host.drain} ${host.name}`}
      description={t.host.drainHelp(nodes)}
      verb={t.host.drain}
      send={() => api.POST("/v1/hosts/{id}/enter_maintenance", on(host))}
    >
      {nodes < all.length && <Notice tone="warn" title={t.host.standalone(all.length - nodes)} />}
    </FormDialog>
  );
}

/** DrainBlockers links to the first few VMs that hold up a drain. */
export function DrainBlockers({ host }: { host: Host }) {
  const blockers = drainBlockers(host);
  if (blockers.length === 0) return null;
  return (
    <Notice tone="warn" title={t.host.blocked(blockers.length)}>
      {blockers.slice(0, 5).map((vm) => (
        <p key={vm.id}>
          {linkTo(vms, vm.id)} · {projectName(vm.projectId)}
        </p>
      ))}
    </Notice>
  );
}
