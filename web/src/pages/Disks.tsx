import { CopyPlus, HardDrive, LockOpen, Plug, Plus, Scaling, Unplug } from "lucide-preact";
import { api, on, type Schema } from "../api/client";
import { can } from "../api/collection";
import { clusters, disks, vms, vmsIn, type Disk, type VM } from "../api/store";
import { failureOf } from "../api/tasks";
import { dateTime, term } from "../format";
import { commonFacts, factsFrom, hostColumn } from "../parts/columns";
import { Conditions } from "../parts/Conditions";
import { flavorOptions, NameInput, NumberInput, optionsOf, projectOptions } from "../parts/fields";
import { linkTo } from "../parts/links";
import { Activity, useTasks } from "../parts/Progress";
import {
  deleteAction,
  detail,
  ListPage,
  protectAction,
  section,
  showCreated,
  type Section,
} from "../parts/section";
import { diskColumns } from "../parts/tables";
import { navigate } from "../router";
import { t } from "../text";
import type { Action } from "../ui/Actions";
import { FormDialog, openDialog } from "../ui/Dialog";
import { Checkbox, Select, type Values } from "../ui/Form";
import { ProblemNotice } from "../ui/Notice";
import { Facts, Page } from "../ui/Page";
import { MissingFlavor } from "./Flavors";
import { Contents } from "./later";

export const diskSection: Section<Schema["Disk"]> = section({
  ...t.disk,
  icon: HardDrive,
  collection: disks,
  create: () => ({
    label: t.disk.add,
    icon: Plus,
    when: projectOptions().length > 0,
    run: () => openDialog(<CreateDisk />),
  }),
  List: () => <ListPage of={diskSection} columns={diskColumns} actionsOf={diskActions} />,
  Detail: detail(disks, DiskPage),
});

function diskActions(disk: Disk): Action[] {
  const protection = protectAction(disk, "disks");
  if (disk.clusterId) return disk.nodeId ? [] : [protection];
  const vm = vms.get(disk.vms[0]);
  const exists = disk.state === "ATTACHED" || disk.state === "DETACHED";
  return [
    {
      label: t.disk.attach,
      icon: Plug,
      when: can("use", disk) && disk.state === "DETACHED" && !disk.snapshot,
      run: () => openDialog(<Attach disk={disk} />),
    },
    {
      label: t.disk.detach,
      icon: Unplug,
      when: can("change", vm) && can("use", disk) && disk.state === "ATTACHED",
      run: () => vm && openDialog(<Detach disk={disk} vm={vm} />),
    },
    {
      label: t.resize,
      icon: Scaling,
      when: can("change", disk) && exists && !disk.snapshot,
      run: () => openDialog(<ResizeDisk disk={disk} />),
    },
    {
      label: t.disk.clone,
      icon: CopyPlus,
      when: can("use", disk) && exists,
      run: () => openDialog(<CloneDisk disk={disk} />),
    },
    {
      label: t.protection.end,
      icon: LockOpen,
      when: can("use", disk) && Boolean(disk.protected) && disk.vms.length === 0,
      run: () => openDialog(<EndProtection disk={disk} />),
    },
    protection,
    deleteAction(disk, t.disk.deleteHelp, (api) => api.DELETE("/v1/disks/{id}", on(disk)), {
      when: disk.vms.length === 0,
    }),
  ];
}

function summaryOf(disk: Disk) {
  if (disk.setAsideUntil) return t.protection.setAside(dateTime(disk.setAsideUntil));
  return disk.protected ? t.protection.summary : disk.clusterId && t.disk.managed;
}

function DiskPage({ of: disk }: { of: Disk }) {
  const history = useTasks(disk.id);
  return (
    <Page
      title={disk.name}
      parent={diskSection}
      state={disk.state}
      summary={summaryOf(disk)}
      actions={diskActions(disk)}
    >
      <ProblemNotice problem={disk.error ?? failureOf(history[0])} />
      <div class="columns">
        <Facts
          facts={[
            ...factsFrom([...diskColumns, hostColumn], disk),
            [t.field.cluster, linkTo(clusters, disk.clusterId)],
            [disk.snapshot ? t.disk.snapshotOf : t.disk.copyOf, linkTo(disks, disk.sourceId)],
            [t.protection.formerOwners, disk.formerOwners?.join(", ")],
            [t.field.flavor, disk.flavor],
            ...commonFacts(disk),
          ]}
        />
        <Conditions of={disk} />
        <Activity list={history} />
      </div>
      {!disk.nodeId && <Contents source={disk} />}
    </Page>
  );
}

/** changeDisks goes to the VM's page, because the task belongs to the VM. */
async function changeDisks(verb: "attach" | "detach", disk: Disk, id: string) {
  await api.POST(`/v1/vms/{id}/${verb}_disk`, { ...on({ id }), body: { diskId: disk.id } });
  navigate(vms.href(id));
}

function Attach({ disk }: { disk: Disk }) {
  const candidates = vmsIn(disk.projectId).filter((vm) => !vm.clusterId);
  return (
    <FormDialog
      title={`${t.disk.attach} ${disk.name}`}
      verb={t.disk.attach}
      send={(values) => changeDisks("attach", disk, values("vm"))}
    >
      <Select label={term("vm")} name="vm" required options={optionsOf(candidates)} />
    </FormDialog>
  );
}

function Detach({ disk, vm }: { disk: Disk; vm: VM }) {
  return (
    <FormDialog
      title={`${t.disk.detach} ${disk.name}`}
      description={t.disk.detachHelp(vm.name)}
      verb={t.disk.detach}
      send={() => changeDisks("detach", disk, vm.id)}
    />
  );
}

function EndProtection({ disk }: { disk: Disk }) {
  return (
    <FormDialog
      title={t.protection.end}
      description={t.protection.endHelp}
      verb={t.protection.share}
      send={() => api.POST("/v1/disks/{id}/assign", { ...on(disk), body: {} })}
    />
  );
}

function ResizeDisk({ disk }: { disk: Disk }) {
  const send = (values: Values) =>
    api.POST("/v1/disks/{id}/resize", { ...on(disk), body: { capacityGb: Number(values("size")) } });
  return (
    <FormDialog title={t.resizeTitle(disk.name)} verb={t.resize} send={send}>
      <NumberInput
        label={t.disk.size}
        name="size"
        unit="GB"
        min={disk.capacityGb}
        initial={disk.capacityGb}
        hint={t.disk.growOnly}
      />
    </FormDialog>
  );
}

function CloneDisk({ disk }: { disk: Disk }) {
  function send(values: Values) {
    const body = { name: values("name"), snapshot: Boolean(values("snapshot")) };
    return showCreated(disks, api.POST("/v1/disks/{id}/copy", { ...on(disk), body }));
  }
  return (
    <FormDialog title={`${t.disk.clone} ${disk.name}`} verb={t.disk.clone} send={send}>
      <NameInput />
      <Checkbox label={t.disk.snapshot} name="snapshot" hint={t.disk.snapshotHint} />
    </FormDialog>
  );
}

function CreateDisk() {
  function send(values: Values) {
    const body: Schema["DiskCreateSpec"] = {
      name: values("name"),
      kind: "persistent-disk",
      flavor: values("flavor"),
      capacityGb: Number(values("size")),
    };
    return showCreated(
      disks,
      api.POST("/v1/projects/{id}/disks", { ...on({ id: values("project") }), body }),
    );
  }
  return (
    <FormDialog title={t.disk.add} verb={t.create} send={send}>
      <MissingFlavor kind="persistent-disk" />
      <div class="columns">
        <NameInput />
        <Select label={t.field.project} name="project" options={projectOptions()} />
        <NumberInput label={t.disk.size} name="size" unit="GB" min={1} initial={10} />
        <Select label={t.field.flavor} name="flavor" required options={flavorOptions("persistent-disk")} />
      </div>
    </FormDialog>
  );
}
