// An operator's own machines: how they join, their approval, and what an approved one has.
import { useState } from "preact/hooks";
import { answer, api, on, type Schema } from "../../api/client";
import { can, type Live } from "../../api/collection";
import { machines, tenants, type Host } from "../../api/store";
import { canOnSystem } from "../../api/stream";
import { bytes, shellWord } from "../../format";
import { NumberInput } from "../../parts/fields";
import { linkTo } from "../../parts/links";
import { t } from "../../text";
import { machineTexts as text } from "../../texts/machines";
import { Actions } from "../../ui/Actions";
import { Button } from "../../ui/Button";
import { Copyable, SameCommand } from "../../ui/Copy";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Input, useSubmit, type Values } from "../../ui/Form";
import { ProblemNotice } from "../../ui/Notice";
import { Card, Facts } from "../../ui/Page";
import { labelsFrom } from "../clusters/marks";
import { ZoneInput, zoneNamed } from "./hostFields";
import { register } from "./register";

type Machine = Live<Schema["Machine"]>;

interface Props {
  /** host shows the machine that is this host, in place of those that wait. */
  host?: Host;
  /** onAdded also shows how machines join. */
  onAdded?: (id: string) => void;
}

export default function Machines({ host, onAdded }: Props) {
  if (host) return <MachineOf host={host} />;
  const waiting = machines.all.filter((machine) => machine.state === "PENDING");
  return (
    <div class="stack">
      {onAdded && <Join />}
      <Card title={text.waiting}>
        {waiting.length === 0 && <p class="muted">{text.noneWaiting}</p>}
        <div class="tiles">
          {waiting.map((machine) => (
            <Waiting key={machine.id} machine={machine} onAdded={onAdded} />
          ))}
        </div>
      </Card>
    </div>
  );
}

function Join() {
  const [command, setCommand] = useState<string>();
  const { busy, problem, onSubmit } = useSubmit(async (values) => {
    const body = { machines: Number(values("machines")) };
    setCommand((await answer(api.POST("/v1/join-tokens", { body }))).command);
  });
  return (
    <form class="stack" onSubmit={(event) => void onSubmit(event)}>
      <p>{text.howToJoin}</p>
      <NumberInput label={text.machines} name="machines" min={1} initial={1} />
      <ProblemNotice problem={problem} />
      {command && <Copyable block text={command} />}
      {command && <small>{text.commandHint}</small>}
      <footer class="actions">
        <Button type="submit" variant="primary" aria-busy={busy}>
          {text.createCommand}
        </Button>
      </footer>
    </form>
  );
}

const devices = (all: Schema["MachineDevice"][] = []) =>
  all
    .map(({ name, model, size }) => [name, model, size && `(${bytes(size)})`].filter(Boolean).join(" "))
    .join(", ");

function factsOf({ inventory }: Machine): [string, string][] {
  const { milliCpu = 0, memory = 0, disk = 0 } = inventory.resources;
  return [
    [t.field.address, inventory.interfaces.map(({ address }) => address).join(", ")],
    [text.hardware, text.size(milliCpu / 1000, bytes(memory), bytes(disk), inventory.gpus?.length ?? 0)],
    [text.disks, devices(inventory.disks)],
    [text.gpus, devices(inventory.gpus)],
    [text.system, `${inventory.system}, ${inventory.architecture}`],
  ];
}

function Waiting({ machine, onAdded }: { machine: Machine; onAdded?: Props["onAdded"] }) {
  const refusal = (
    <FormDialog
      title={`${text.refuse} ${machine.name}`}
      description={text.refuseHelp}
      verb={text.refuse}
      send={() => api.DELETE("/v1/machines/{id}", on(machine))}
    />
  );
  const approval = <Approve machine={machine} onAdded={onAdded} />;
  return (
    <Facts title={machine.name} facts={factsOf(machine)}>
      <Actions
        actions={[
          { label: text.approve, when: canOnSystem("create"), run: () => openDialog(approval) },
          { label: text.refuse, when: can("delete", machine), run: () => openDialog(refusal) },
        ]}
      />
    </Facts>
  );
}

function Approve({ machine, onAdded }: { machine: Machine; onAdded?: Props["onAdded"] }) {
  async function send(values: Values) {
    const zone = values("zone").trim();
    const id = await register({
      driver: "machine",
      name: machine.name,
      address: machine.name,
      fingerprint: machine.fingerprint,
      usageTags: ["CLOUD"],
      labels: labelsFrom(values),
      availabilityZone: zone ? await zoneNamed(zone) : undefined,
    });
    onAdded?.(id);
  }
  return (
    <FormDialog
      title={`${text.approve} ${machine.name}`}
      description={text.approveHelp}
      verb={text.approve}
      send={send}
    >
      <p>{text.compare}</p>
      <Copyable block text={machine.fingerprint} />
      <Input label={t.pool.labels} name="labels" hint={text.labelsHint} />
      <ZoneInput />
      <SameCommand text={`pleiad machine approve ${shellWord(machine.name)}`} />
    </FormDialog>
  );
}

function MachineOf({ host }: { host: Host }) {
  const machine = machines.all.find(({ hostId }) => hostId === host.id);
  const release = (
    <FormDialog
      title={`${text.release} ${host.name}`}
      description={text.releaseHelp}
      verb={text.release}
      send={() => api.POST("/v1/hosts/{id}/release", on(host))}
    />
  );
  const usedBy = tenants.get(host.usedBy) ? linkTo(tenants, host.usedBy) : host.usedBy;
  return (
    <Facts title={text.machine} facts={[...(machine ? factsOf(machine) : []), [text.usedBy, usedBy]]}>
      <Actions
        actions={[
          {
            label: text.release,
            when: can("change", host) && Boolean(host.usedBy),
            run: () => openDialog(release),
          },
        ]}
      />
    </Facts>
  );
}
