// The actions that check, change and delete a registered host.
import { RefreshCw, Stethoscope } from "lucide-preact";
import { answer, api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { deployments, vmsOn, type Host } from "../../api/store";
import { completed } from "../../api/tasks";
import { OvercommitInput } from "../../parts/fields";
import { deleteAction, stillHas } from "../../parts/section";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { Copyable } from "../../ui/Copy";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Checkbox, Input, type Values } from "../../ui/Form";
import { Notice } from "../../ui/Notice";
import { toast } from "../../ui/toast";
import { labelsFrom, pairsText } from "../clusters/marks";
import { CheckHost } from "../later";
import { CredentialFields, ZoneInput, zoneNamed } from "./hostFields";

export function upkeepActions(host: Host): Action[] {
  const when = can("change", host);
  async function refresh() {
    await api.POST("/v1/hosts/{id}/provision", on(host));
    toast(t.host.refreshed);
  }
  return [
    { label: t.host.check, icon: Stethoscope, when, run: () => openDialog(<CheckHost host={host} />) },
    { label: t.host.refresh, icon: RefreshCw, when, run: refresh },
    deleteAction(host, t.host.deleteHelp, (api) => api.DELETE("/v1/hosts/{id}", on(host)), {
      blocker: stillHas(host, { vms: vmsOn(host.id) }),
    }),
  ];
}

export function settingActions(host: Host): Action[] {
  const when = can("change", host);
  const hasCredentials = !["libvirt", "machine"].includes(host.driver) || Boolean(host.presentedFingerprint);
  return [
    {
      label: t.host.credentials,
      when: when && hasCredentials,
      run: () => openDialog(<Credentials host={host} />),
    },
    {
      label: t.overcommit.change,
      when: when && !host.facts?.sizes,
      run: () => openDialog(<Overcommit host={host} />),
    },
    { label: t.host.changeLabels, when, run: () => openDialog(<Labels host={host} />) },
    {
      label: t.host.setZone,
      when: when && !host.availabilityZone,
      run: () => openDialog(<Zone host={host} />),
    },
  ];
}

async function update(host: Host, body: Schema["HostUpdateSpec"]) {
  await completed(await answer(api.PATCH("/v1/hosts/{id}", { ...on(host), body })));
}

function Credentials({ host }: { host: Host }) {
  const send = (values: Values) =>
    update(host, {
      username: values("username"),
      password: values("password"),
      fingerprint: values("fingerprint"),
    });
  return (
    <FormDialog title={t.host.credentials} description={t.host.credentialsHelp} verb={t.save} send={send}>
      {host.presentedFingerprint && (
        <Notice tone="warn" title={t.host.newCertificate}>
          <p>{t.addHost.compare}</p>
          <Copyable block text={host.presentedFingerprint} />
          <Checkbox label={t.host.acceptCertificate} name="fingerprint" value={host.presentedFingerprint} />
        </Notice>
      )}
      <CredentialFields driver={host.driver} address={host.address} username={host.username} />
    </FormDialog>
  );
}

function Overcommit({ host }: { host: Host }) {
  const send = (values: Values) => update(host, { cpuOvercommit: Number(values("overcommit")) });
  return (
    <FormDialog title={t.overcommit.title} description={t.overcommit.help} verb={t.save} send={send}>
      <OvercommitInput
        initial={host.cpuOvercommit}
        inherited={deployments.all[0]?.effectiveCpuOvercommit}
        hint={t.overcommit.hostHint}
      />
    </FormDialog>
  );
}

function Labels({ host }: { host: Host }) {
  const send = (values: Values) => update(host, { labels: labelsFrom(values) });
  return (
    <FormDialog title={t.host.changeLabels} description={t.host.labelsHelp} verb={t.save} send={send}>
      <Input
        label={t.pool.labels}
        name="labels"
        hint={t.pool.labelsHint}
        defaultValue={pairsText(host.labels)}
      />
    </FormDialog>
  );
}

function Zone({ host }: { host: Host }) {
  async function send(values: Values) {
    const body = { availabilityZoneId: await zoneNamed(values("zone").trim()) };
    await api.POST("/v1/hosts/{id}/set_availability_zone", { ...on(host), body });
  }
  return (
    <FormDialog title={t.host.setZone} description={t.host.zoneHelp} verb={t.save} send={send}>
      <ZoneInput required />
    </FormDialog>
  );
}
