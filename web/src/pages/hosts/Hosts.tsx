import { Plus, Server } from "lucide-preact";
import type { Schema } from "../../api/client";
import { hosts, machines, tenants, vmsOn, type Host } from "../../api/store";
import { canOnSystem } from "../../api/stream";
import { bytes } from "../../format";
import { commonFacts, hostColumn } from "../../parts/columns";
import { Conditions } from "../../parts/Conditions";
import { linkTo } from "../../parts/links";
import { SetupHint } from "../../parts/missing";
import { Activity, Progress, useTasks } from "../../parts/Progress";
import { detail, Nothing, section, type Section } from "../../parts/section";
import { drainOf, hostState } from "../../parts/states";
import { vmColumns } from "../../parts/tables";
import { Usage } from "../../parts/Usage";
import { navigate } from "../../router";
import { t } from "../../text";
import { Actions, type Action } from "../../ui/Actions";
import { MeterLegend } from "../../ui/Meter";
import { Card, Facts, Page, Split } from "../../ui/Page";
import { Table } from "../../ui/Table";
import { pairsText } from "../clusters/marks";
import { vmSection } from "../vms/VMs";
import { drainActions, DrainBlockers, suspendAction } from "./actions";
import { settingActions, upkeepActions } from "./changes";
import { HostMeters } from "./capacity";
import { zoneOf } from "./zone";
import { HostMap, Machines } from "../later";
import { limitFacts } from "./limits";

const addHostAction = (): Action => ({
  label: t.host.add,
  icon: Plus,
  when: canOnSystem("create"),
  run: () => navigate("/hosts/new"),
});

export const hostSection: Section<Schema["Host"]> = section({
  ...t.host,
  icon: Server,
  collection: hosts,
  allowed: () => canOnSystem("view"),
  create: addHostAction,
  List: () => (
    <Page
      title={t.host.title}
      summary={t.host.summary}
      actions={[{ ...addHostAction(), variant: "primary" }]}
    >
      {machines.all.some(({ state }) => state === "PENDING") && <Machines />}
      {hosts.all.length > 0 ? (
        <HostMap />
      ) : (
        <Nothing in={hostSection}>
          <SetupHint />
        </Nothing>
      )}
    </Page>
  ),
  Detail: detail(hosts, HostPage),
});

function HostPage({ of: host }: { of: Host }) {
  const history = useTasks(host.id);
  const drain = drainOf(host);
  const side = (
    <>
      <Card title={t.host.capacity} aside={<MeterLegend extra={t.quota.reserved} />}>
        <HostMeters of={[host]} />
      </Card>
      <Conditions of={host} />
      {host.facts?.tenantIsRoot && <Machines host={host} />}
      <Facts
        facts={[
          [t.field.zone, zoneOf(host)],
          [t.pool.labels, pairsText(host.labels)],
          [t.field.address, host.address],
          [t.host.hypervisor, host.facts?.hypervisor ?? host.driver],
          [
            t.overcommit.short,
            host.effectiveCpuOvercommit && t.overcommit.value(host.effectiveCpuOvercommit),
          ],
          [t.host.kernel, host.facts?.kernel],
          [t.host.dedicatedTo, linkTo(tenants, host.tenantId)],
          [
            t.host.datastores,
            host.facts?.datastores?.map((store) => `${store.name} (${bytes(store.capacity)})`).join(", "),
          ],
          [t.host.networks, host.facts?.networks?.join(", ")],
          ...limitFacts(host),
          [t.host.notes, host.facts?.notes?.map((note) => <p>{note}</p>)],
          ...commonFacts(host),
        ]}
      >
        <Actions actions={settingActions(host)} />
      </Facts>
      <Activity list={history} />
    </>
  );
  return (
    <Page
      title={host.name}
      parent={hostSection}
      state={hostState(host)}
      actions={[...drainActions(host), suspendAction(host), ...upkeepActions(host)]}
    >
      <DrainBlockers host={host} />
      {drain && <Progress task={drain} />}
      <Usage noun="hosts" id={host.id} />
      <Split side={side}>
        <Card title={t.vm.title}>
          <Table
            label={t.vm.title}
            rows={vmsOn(host.id)}
            columns={vmColumns.filter((column) => column !== hostColumn && column.title !== t.field.cluster)}
            empty={<Nothing in={vmSection} />}
          />
        </Card>
      </Split>
    </Page>
  );
}
