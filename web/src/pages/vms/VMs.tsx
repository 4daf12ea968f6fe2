import { Monitor, Play, Plus, RotateCw, Scaling, ShieldCheck, Square } from "lucide-preact";
import { api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { disks, images, vms, type VM } from "../../api/store";
import { failureOf } from "../../api/tasks";
import { bytes, GiB, term } from "../../format";
import { commonFacts, factsFrom } from "../../parts/columns";
import { Conditions } from "../../parts/Conditions";
import { projectOptions } from "../../parts/fields";
import { linkTo } from "../../parts/links";
import { Activity, useTasks } from "../../parts/Progress";
import {
  deleteAction,
  detail,
  ListPage,
  protectAction,
  section,
  stillHas,
  type Section,
} from "../../parts/section";
import { isNode, vmState } from "../../parts/states";
import { vmColumns } from "../../parts/tables";
import { Usage } from "../../parts/Usage";
import { param, setParam } from "../../router";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Segments } from "../../ui/Form";
import { lazy } from "../../ui/lazy";
import { ProblemNotice } from "../../ui/Notice";
import { Facts, Page, Tabs } from "../../ui/Page";
import { canEnter, nodeActions } from "../clusters/nodes";
import { AllowedSources, Contents, CreateVM, ResizeVM } from "../later";

const Console = lazy(() => import("./Console"));
const NodeLogs = lazy(() => import("./NodeLogs"));

export const vmSection: Section<Schema["VM"]> = section({
  ...t.vm,
  icon: Monitor,
  collection: vms,
  create: () => ({
    label: t.vm.add,
    icon: Plus,
    when: projectOptions().length > 0,
    run: () => openDialog(<CreateVM />),
  }),
  List: VMList,
  Detail: detail(vms, VMPage, (vm) => api.GET("/v1/vms/{id}", on(vm))),
});

function VMList() {
  const shown = param("show");
  const rows = shown ? vms.all.filter((vm) => isNode(vm) === (shown === "nodes")) : vms.all;
  return (
    <ListPage of={vmSection} columns={vmColumns} rows={rows} actionsOf={vmActions}>
      <div class="actions">
        <Segments
          label={t.vm.show}
          options={Object.entries(t.vm.kinds)}
          value={shown || "all"}
          onValue={(kind) => setParam("show", kind === "all" ? "" : kind)}
        />
      </div>
    </ListPage>
  );
}

function VMPage({ of: vm }: { of: VM }) {
  // The permissions are empty until the stream has delivered the VM.
  const withoutConsole = vm.clusterId && can("view", vm) && !can("console", vm);
  return (
    <Page
      title={vm.name}
      parent={vmSection}
      state={vmState(vm)}
      summary={withoutConsole && t.cluster.ownersConsole}
      actions={vmActions(vm)}
    >
      <Tabs
        overview={<Summary vm={vm} />}
        backups={!vm.clusterId && !vm.solo && !vm.spare && <Contents source={vm} />}
        logs={canEnter(vm, "connect") && <NodeLogs vm={vm} clusterId={vm.clusterId!} />}
        shell={
          canEnter(vm, "console") && <Console path={`/v1/clusters/${vm.clusterId}/nodes/${vm.id}/shell`} />
        }
        console={can("console", vm) && <Console path={`/v1/vms/${vm.id}/console`} />}
      />
    </Page>
  );
}

function vmActions(vm: VM): Action[] {
  if (isNode(vm)) return nodeActions(vm);
  if (vm.deleting) return [];
  const is = (state: string) => can("change", vm) && !vm.taskId && vm.state === state;
  const power = (verb: "start" | "stop" | "restart" | "resume") => () =>
    api.POST(`/v1/vms/{id}/${verb}`, on(vm));
  const confirm = (verb: "stop" | "restart") => () =>
    openDialog(
      <FormDialog
        title={`${t.vm[verb]} ${vm.name}`}
        description={t.vm.stopHelp}
        verb={t.vm[verb]}
        send={power(verb)}
      />,
    );
  return [
    {
      label: t.vm.start,
      icon: Play,
      when: is("STOPPED"),
      run: power("start"),
      bulk: { send: power("start") },
    },
    { label: t.resume, icon: Play, when: is("SUSPENDED"), run: power("resume") },
    { label: t.vm.restart, icon: RotateCw, when: is("STARTED"), run: confirm("restart") },
    {
      label: t.vm.stop,
      icon: Square,
      when: is("STARTED"),
      run: confirm("stop"),
      bulk: { send: power("stop"), description: t.vm.stopHelp },
    },
    {
      label: t.resize,
      icon: Scaling,
      when: is("STOPPED") || is("STARTED"),
      run: () => openDialog(<ResizeVM vm={vm} />),
    },
    {
      label: t.vm.firewall,
      icon: ShieldCheck,
      when: can("grant", vm) && !vm.solo && (is("STOPPED") || is("STARTED")),
      run: () => openDialog(<AllowedSources vm={vm} />),
    },
    protectAction(vm, "vms"),
    deleteAction(vm, t.vm.deleteHelp, (api) => api.DELETE("/v1/vms/{id}", on(vm)), {
      blocker: deleteBlocker(vm),
    }),
  ];
}

function deleteBlocker(vm: VM) {
  // A VM that its host has lost can always be deleted.
  if (vm.conditions?.some((c) => c.type === "Present" && c.status === "False")) return false;
  const attached = vm.attachedDisks.filter((disk) => disk.kind === "persistent-disk");
  const running = vm.state === "STARTED" || vm.state === "SUSPENDED";
  return stillHas(vm, { disks: attached }) || (running && t.vm.stopFirst(vm.name));
}

function Summary({ vm }: { vm: VM }) {
  const history = useTasks(vm.id);
  return (
    <>
      <ProblemNotice problem={vm.error ?? failureOf(history[0])} />
      <Usage noun="vms" id={vm.id} />
      <div class="columns">
        <Facts
          facts={[
            [t.field.role, vm.role && term(vm.role)],
            [t.vm.containerImage, vm.containerImage],
            ...factsFrom(vmColumns, vm),
            [t.vm.power, vmState(vm) !== vm.state && term(vm.state)],
            [t.field.flavor, vm.flavor],
            [t.field.size, vm.size],
            [t.vm.sources, vm.allowedSources],
            [t.field.image, linkTo(images, vm.sourceImageId)],
            [
              t.disk.title,
              vm.attachedDisks.map((disk) => (
                <div>
                  {linkTo(disks, disk.id, disk.name)} · {bytes(disk.capacityGb * GiB)}
                </div>
              )),
            ],
            ...commonFacts(vm),
          ]}
        />
        <Conditions of={vm} />
        <Activity list={history} />
      </div>
    </>
  );
}
