import { Monitor, Play, Plus, RotateCw, Square } from "lucide-preact";
import { api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { clusters, disks, images, vms, type VM } from "../../api/store";
import { bytes, GiB, term } from "../../format";
import { commonFacts, factsFrom } from "../../parts/columns";
import { Conditions } from "../../parts/Conditions";
import { flavorOptions, NameInput, optionsOf, projectOptions } from "../../parts/fields";
import { linkTo } from "../../parts/links";
import { Activity, failureOf, useTasks } from "../../parts/Progress";
import {
  deleteAction,
  detail,
  ListPage,
  section,
  showCreated,
  stillHas,
  type Section,
} from "../../parts/section";
import { vmState } from "../../parts/states";
import { vmColumns } from "../../parts/tables";
import { Usage } from "../../parts/Usage";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Select, type Values } from "../../ui/Form";
import { lazy } from "../../ui/lazy";
import { ProblemNotice } from "../../ui/Notice";
import { Facts, Page, Tabs } from "../../ui/Page";

const Console = lazy(() => import("./Console"));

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
  List: () => <ListPage of={vmSection} columns={vmColumns} />,
  Detail: detail(vms, VMPage, (vm) => api.GET("/v1/vms/{id}", on(vm))),
});

function VMPage({ of: vm }: { of: VM }) {
  // Only its cluster changes a node.
  const actions = vm.clusterId || vm.deleting ? [] : vmActions(vm);
  return (
    <Page title={vm.name} parent={vmSection} state={vmState(vm)} actions={actions}>
      <Tabs overview={<Summary vm={vm} />} console={can("console", vm) && <Console id={vm.id} />} />
    </Page>
  );
}

function vmActions(vm: VM): Action[] {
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
    { label: t.vm.start, icon: Play, when: is("STOPPED"), run: power("start") },
    { label: t.resume, icon: Play, when: is("SUSPENDED"), run: power("resume") },
    { label: t.vm.restart, icon: RotateCw, when: is("STARTED"), run: confirm("restart") },
    { label: t.vm.stop, icon: Square, when: is("STARTED"), run: confirm("stop") },
    deleteAction(vm, t.vm.deleteHelp, () => api.DELETE("/v1/vms/{id}", on(vm)), {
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
            [t.field.cluster, linkTo(clusters, vm.clusterId)],
            [t.field.role, vm.role && term(vm.role)],
            ...factsFrom(vmColumns, vm),
            [t.field.flavor, vm.flavor],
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

function CreateVM() {
  function send(values: Values) {
    const body: Schema["VMCreateSpec"] = {
      name: values("name"),
      flavor: values("flavor"),
      sourceImageId: values("image"),
      attachedDisks: [{ name: "boot", kind: "ephemeral-disk", flavor: values("diskFlavor"), bootDisk: true }],
    };
    return showCreated(vms, api.POST("/v1/projects/{id}/vms", { ...on({ id: values("project") }), body }));
  }
  return (
    <FormDialog title={t.vm.add} verb={t.create} send={send}>
      <NameInput />
      <div class="columns">
        <Select label={t.field.project} name="project" options={projectOptions()} />
        <Select
          label={t.field.image}
          name="image"
          required
          options={optionsOf(images.all.filter((image) => image.state === "READY" && can("use", image)))}
        />
        <Select label={t.field.flavor} name="flavor" required options={flavorOptions("vm")} />
        <Select label={t.vm.bootDisk} name="diskFlavor" required options={flavorOptions("ephemeral-disk")} />
      </div>
    </FormDialog>
  );
}
