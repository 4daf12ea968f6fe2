// The forms that create and change subnets.
import { useState } from "preact/hooks";
import { answer, api, on, type Schema } from "../../api/client";
import { hosts, tenants, type Host, type Subnet } from "../../api/store";
import { sentence } from "../../format";
import { items, words } from "../../input";
import { NameInput, NumberInput, optionsOf } from "../../parts/fields";
import { t } from "../../text";
import { FormDialog } from "../../ui/Dialog";
import { final } from "../../ui/Final";
import { Input, Select, type Option, type Values } from "../../ui/Form";
import { Notice, ProblemNotice } from "../../ui/Notice";
import { useAsync } from "../../ui/useAsync";

type Spec = Schema["SubnetCreateSpec"];

const text = t.subnet;

/** createSubnet sends the values of SubnetFields. */
export function createSubnet(values: Values) {
  const body: Spec = {
    name: values("name"),
    hostId: values("gatewayHost"),
    portGroups: values("network") ? { names: [values("network")] } : undefined,
    tenantId: values("tenant"),
    ...addressesFrom(values),
    ...optionsFrom(values),
  };
  return api.POST("/v1/subnets", { body });
}

/** SubnetFields starts with the best subnet that a host proposes. */
export function SubnetFields() {
  const known = hosts.all.filter((host) => host.facts?.hypervisor);
  const [id, setId] = useState<string>();
  const host = hosts.get(id) ?? known[0];
  if (!host) return <Notice tone="warn" title={text.noHost} />;
  return (
    <>
      {known.length > 1 && (
        <Select label={t.field.host} options={optionsOf(known)} value={host.id} onValue={setId} />
      )}
      <Proposals key={host.id} host={host} />
    </>
  );
}

function describe({ hostId, portGroups, privateIpCidr }: Spec): string {
  return text.proposalOf(hostId ? text.newNetwork : (portGroups?.names.join(", ") ?? ""), privateIpCidr);
}

function Proposals({ host }: { host: Host }) {
  const { value: report, problem } = useAsync(
    () => answer(api.POST("/v1/hosts/{id}/check", on(host))),
    [host.id],
  );
  const [index, setIndex] = useState("0");
  if (!report && !problem)
    return (
      <p class="muted" aria-busy="true">
        {text.asking}
      </p>
    );

  const proposals = report?.subnets ?? [];
  const chosen = proposals[Number(index)];
  const options = proposals.map(({ spec }, i): Option => [String(i), describe(spec)]);
  return (
    <>
      <ProblemNotice problem={problem} tone="warn" />
      {proposals.length > 0 ? (
        <Select
          label={text.proposal}
          hint={sentence(chosen?.note ?? "")}
          options={[...options, ["none", text.byHand]]}
          value={index}
          onValue={setIndex}
        />
      ) : (
        <p class="muted">{text.noProposal}</p>
      )}
      <SpecFields key={index} spec={chosen?.spec ?? { name: "" }} networks={host.facts?.networks ?? []} />
    </>
  );
}

function SpecFields({ spec, networks }: { spec: Spec; networks: string[] }) {
  const [network, setNetwork] = useState(spec.portGroups?.names[0] ?? networks[0]);
  return (
    <div class="columns">
      <NameInput defaultValue={spec.name} />
      {spec.hostId ? (
        <input type="hidden" name="gatewayHost" value={spec.hostId} />
      ) : (
        <Select
          label={text.network}
          name="network"
          required
          options={networks.map((name) => [name, name])}
          value={network}
          onValue={setNetwork}
        />
      )}
      <AddressFields spec={spec} required={!spec.hostId} />
      <OptionFields spec={spec} />
      {tenants.all.length > 0 && (
        <Select label={text.owner} name="tenant" options={[["", t.allTenants], ...optionsOf(tenants.all)]} />
      )}
    </div>
  );
}

function AddressFields({ spec, required }: { spec: Partial<Spec>; required?: boolean }) {
  return (
    <>
      <Input
        label={text.cidr}
        name="cidr"
        hint={final()}
        defaultValue={spec.privateIpCidr}
        placeholder="10.0.0.0/24"
        required={required}
      />
      <Input label={text.gateway} name="gateway" defaultValue={spec.gateway} />
      <RangeFields spec={spec} />
    </>
  );
}

/** RangeFields are those of the addresses that can change. */
function RangeFields({
  spec,
}: {
  spec: Partial<Pick<Spec, "lowIpStatic" | "highIpStatic" | "dnsServerAddresses">>;
}) {
  return (
    <>
      <Input label={text.first} name="first" defaultValue={spec.lowIpStatic} hint={text.rangeHint} />
      <Input label={text.last} name="last" defaultValue={spec.highIpStatic} />
      <Input
        label={text.dns}
        name="dns"
        defaultValue={spec.dnsServerAddresses?.join(", ")}
        hint={text.listHint}
      />
    </>
  );
}

function addressesFrom(values: Values) {
  return {
    privateIpCidr: values("cidr").trim(),
    gateway: values("gateway").trim(),
    lowIpStatic: values("first").trim(),
    highIpStatic: values("last").trim(),
    dnsServerAddresses: words(values("dns")),
  };
}

function OptionFields({ spec }: { spec: Pick<Spec, "mtu" | "dockerCidr"> }) {
  return (
    <>
      <NumberInput
        label={text.mtu}
        name="mtu"
        min={1280}
        max={9216}
        initial={spec.mtu}
        required={false}
        hint={text.forNewVMs}
      />
      <Input
        label={text.docker}
        name="docker"
        defaultValue={spec.dockerCidr}
        placeholder="198.18.0.0/16"
        hint={text.forNewVMs}
      />
    </>
  );
}

const optionsFrom = (values: Values) => ({ mtu: Number(values("mtu")), dockerCidr: values("docker").trim() });

export function ChangeSubnet({ subnet }: { subnet: Subnet }) {
  const networks = subnet.portGroups.names.join(", ");
  async function send(values: Values) {
    const names = items(values("networks"));
    if (!subnet.hostId && names.join(", ") !== networks)
      await api.POST("/v1/subnets/{id}/set_portgroups", { ...on(subnet), body: { items: names } });
    await api.PATCH("/v1/subnets/{id}", {
      ...on(subnet),
      body: { name: values("name"), ...addressesFrom(values), ...optionsFrom(values) },
    });
  }
  return (
    <FormDialog
      title={text.changeTitle(subnet.name)}
      description={subnet.privateIpCidr && text.fixedAddresses}
      verb={t.save}
      send={send}
    >
      <NameInput defaultValue={subnet.name} />
      {!subnet.hostId && (
        <Input
          label={t.host.networks}
          name="networks"
          defaultValue={networks}
          hint={text.networksHint}
          required
        />
      )}
      <div class="columns">
        {subnet.privateIpCidr ? <RangeFields spec={subnet} /> : <AddressFields spec={{}} />}
        <OptionFields spec={subnet} />
      </div>
    </FormDialog>
  );
}
