import { useState } from "preact/hooks";
import { api } from "../api/client";
import { flavors, hosts, type Flavor } from "../api/store";
import { term } from "../format";
import { NameInput, NumberInput } from "../parts/fields";
import type { QuotaLine } from "../parts/Quota";
import { showCreated } from "../parts/section";
import { t } from "../text";
import { deviceTexts } from "../texts/devices";
import { FormDialog } from "../ui/Dialog";
import { Select, type Option, type Values } from "../ui/Form";

const kinds: Flavor["kind"][] = ["vm", "ephemeral-disk", "persistent-disk"];
const maxDevices = 16;

/** deviceOptions lists the PCI devices that any host offers. */
function deviceOptions(): Option[] {
  const names = new Map<string, string | undefined>();
  for (const { facts } of hosts.all) {
    for (const id of facts?.sizes?.flatMap((size) => Object.keys(size.devices ?? {})) ?? []) {
      names.set(id, names.get(id));
    }
    for (const { id, name } of facts?.devices ?? []) names.set(id, name);
  }
  return [...names].map(([id, name]): Option => [id, deviceTexts.name(id, name)]).sort();
}

export default function FlavorForm({ initialKind }: { initialKind: Flavor["kind"] }) {
  const [kind, setKind] = useState(initialKind);
  const [device, setDevice] = useState("");
  const offered = kind === "vm" ? deviceOptions() : [];
  const hasDevice = offered.some(([id]) => id === device);
  function send(values: Values) {
    const cost: QuotaLine[] = [{ key: kind, value: 1, unit: "COUNT" }];
    if (kind === "vm") {
      cost.push({ key: "vm.cpu", value: Number(values("cpu")), unit: "COUNT" });
      cost.push({ key: "vm.memory", value: Number(values("memory")), unit: "GB" });
    }
    const devices = hasDevice ? { [device]: Number(values("devices")) } : undefined;
    const body = { name: values("name"), kind, cost, devices };
    return showCreated(flavors, api.POST("/v1/flavors", { body }));
  }
  return (
    <FormDialog title={t.flavor.add} verb={t.create} send={send}>
      <div class="columns">
        <NameInput />
        <Select
          label={t.field.type}
          options={kinds.map((k) => [k, term(k)])}
          value={kind}
          onValue={(k) => setKind(k as Flavor["kind"])}
        />
        {kind === "vm" && <NumberInput label={t.field.cpu} name="cpu" min={1} initial={2} />}
        {kind === "vm" && (
          <NumberInput
            label={t.field.memory + t.quota.units.GB}
            name="memory"
            unit="GB"
            step="any"
            initial={4}
          />
        )}
        {offered.length > 0 && (
          <Select
            label={deviceTexts.device}
            options={[["", deviceTexts.none], ...offered]}
            value={device}
            onValue={setDevice}
          />
        )}
        {hasDevice && (
          <NumberInput label={deviceTexts.count} name="devices" min={1} max={maxDevices} initial={1} />
        )}
      </div>
    </FormDialog>
  );
}
