// The dialogs that create and resize standalone VMs.
import { useState } from "preact/hooks";
import { api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { flavors, images, vms, type VM } from "../../api/store";
import { completed } from "../../api/tasks";
import { inUnit } from "../../format";
import { sortBy, sum } from "../../lists";
import {
  flavorOptions,
  NameInput,
  NumberInput,
  optionsOf,
  projectOptions,
  subnetsFor,
} from "../../parts/fields";
import { showCreated } from "../../parts/section";
import { t } from "../../text";
import { FormDialog } from "../../ui/Dialog";
import { Checkbox, Input, Segments, Select, Textarea, type Option, type Values } from "../../ui/Form";
import { Notice } from "../../ui/Notice";
import { toastError } from "../../ui/toast";
import { MissingFlavor } from "../Flavors";
import { userDataOf } from "./userData";

const text = t.vm;

/** sensibleFirst puts the operators' own flavors before those for nodes, and small ones before large ones. */
function sensibleFirst(kind: "vm" | "ephemeral-disk"): Option[] {
  const memoryOf = (name: string) => {
    const cost = flavors.all.find((flavor) => flavor.kind === kind && flavor.name === name)?.cost ?? [];
    return sum(cost, (line) => (line.key === "vm.memory" ? inUnit(line, "MB") : 0));
  };
  const bySize = sortBy(flavorOptions(kind), ([name]) => memoryOf(name));
  return sortBy(bySize, ([name]) =>
    ["cluster-vm-disk", "cluster-other-vm", "cluster-master-vm"].indexOf(name),
  );
}

/** cloudConfig quotes the key as JSON, which is valid YAML whatever the key's comment holds. */
const cloudConfig = (key: string) =>
  key.trim() ? `#cloud-config\nssh_authorized_keys:\n  - ${JSON.stringify(key.trim())}\n` : "";

async function create(values: Values) {
  const body: Schema["VMCreateSpec"] = {
    name: values("name"),
    flavor: values("flavor"),
    sourceImageId: values("image"),
    subnets: values("subnet") ? [values("subnet")] : undefined,
    userData: values("userData") || cloudConfig(values("key")),
    attachedDisks: [
      {
        name: "boot",
        kind: "ephemeral-disk",
        flavor: values("diskFlavor"),
        capacityGb: Number(values("diskSize")),
        bootDisk: true,
      },
    ],
  };
  const task = await showCreated(
    vms,
    api.POST("/v1/projects/{id}/vms", { ...on({ id: values("project") }), body }),
  );
  if (values("start"))
    completed(task)
      .then(() => api.POST("/v1/vms/{id}/start", on(task.entity)))
      .catch(toastError);
}

export function CreateVM() {
  const [projectId, setProject] = useState(projectOptions()[0]?.[0] ?? "");
  const usable = images.all.filter((image) => image.state === "READY" && can("use", image));
  return (
    <FormDialog title={text.add} verb={t.create} send={create}>
      {usable.length === 0 && <Notice tone="warn" title={t.image.noneUsable} />}
      <MissingFlavor kind="vm" />
      <MissingFlavor kind="ephemeral-disk" />
      <div class="columns">
        <NameInput />
        <Select
          label={t.field.project}
          name="project"
          options={projectOptions()}
          value={projectId}
          onValue={setProject}
        />
        <Select
          label={t.field.image}
          name="image"
          required
          options={optionsOf(sortBy(usable, (image) => Number(Boolean(image.nodeImage))))}
        />
        <Select label={t.field.flavor} name="flavor" required options={sensibleFirst("vm")} />
        <NumberInput label={text.diskSize} name="diskSize" unit="GB" min={1} max={65536} initial={8} />
        <Select label={text.bootDisk} name="diskFlavor" required options={sensibleFirst("ephemeral-disk")} />
        <Select
          label={t.field.subnet}
          name="subnet"
          options={[["", t.default], ...optionsOf(subnetsFor(projectId))]}
        />
        <FirstBootFields />
      </div>
      <Checkbox label={text.startNow} name="start" defaultChecked />
    </FormDialog>
  );
}

/** FirstBootFields takes a key, or whole user data, which starts with the key that was entered. */
function FirstBootFields() {
  const [way, setWay] = useState("key");
  const [key, setKey] = useState("");
  const [userData, setUserData] = useState<string>();
  function read(file?: File) {
    if (!file) return;
    userDataOf(file).then((content) => {
      setUserData(content);
      setWay("userData");
    }, toastError);
  }
  return (
    <>
      <Segments label={text.signIn} options={Object.entries(text.signInWays)} value={way} onValue={setWay} />
      <div class="full-row">
        {way === "key" ? (
          <Input
            label={text.sshKey}
            name="key"
            hint={text.sshKeyHint}
            rule={text.sshKeyRule}
            pattern="\s*(ssh|ecdsa|sk)-\S+ +\S+.*"
            value={key}
            onValue={setKey}
          />
        ) : (
          <Textarea
            label={text.userData}
            name="userData"
            placeholder="#cloud-config"
            value={userData ?? cloudConfig(key)}
            onValue={setUserData}
          />
        )}
        <Input
          label={t.userDataFile.label}
          type="file"
          hint={t.userDataFile.hint}
          onChange={(event) => read(event.currentTarget.files?.[0])}
        />
      </div>
    </>
  );
}

export function ResizeVM({ vm }: { vm: VM }) {
  const send = (values: Values) =>
    api.POST("/v1/vms/{id}/resize", { ...on(vm), body: { flavor: values("flavor") } });
  return (
    <FormDialog title={t.resizeTitle(vm.name)} verb={t.resize} send={send}>
      {vm.state !== "STOPPED" && <Notice tone="warn" title={text.stopToResize(vm.name)} />}
      <Select
        label={t.field.flavor}
        name="flavor"
        required
        hint={t.currently(vm.flavor)}
        options={sensibleFirst("vm").filter(([name]) => name !== vm.flavor)}
      />
    </FormDialog>
  );
}
