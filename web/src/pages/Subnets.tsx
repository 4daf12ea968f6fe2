import { Network, Pencil, Plus, Star } from "lucide-preact";
import { api, on, type Schema } from "../api/client";
import { can } from "../api/collection";
import { projectName, subnets, tenants, vms, type Subnet } from "../api/store";
import { canOnSystem } from "../api/stream";
import { number } from "../format";
import { commonFacts, factsFrom, nameColumn, optional } from "../parts/columns";
import { SetupHint } from "../parts/missing";
import {
  deleteAction,
  detail,
  ListPage,
  section,
  showCreated,
  stillHas,
  type Section,
} from "../parts/section";
import { VMTable } from "../parts/tables";
import { t } from "../text";
import type { Action } from "../ui/Actions";
import { FormDialog, openDialog } from "../ui/Dialog";
import { Facts, Page } from "../ui/Page";
import type { Column } from "../ui/Table";
import { ChangeSubnet, createSubnet, SubnetFields } from "./subnets/forms";

export const subnetSection: Section<Schema["Subnet"]> = section({
  ...t.subnet,
  icon: Network,
  collection: subnets,
  create: () => ({
    label: t.subnet.add,
    icon: Plus,
    when: canOnSystem("create"),
    run: () =>
      openDialog(
        <FormDialog
          title={t.subnet.add}
          verb={t.create}
          send={(values) => showCreated(subnets, createSubnet(values))}
        >
          <SubnetFields />
        </FormDialog>,
      ),
  }),
  Hint: SetupHint,
  List: () => <ListPage of={subnetSection} columns={columns} actionsOf={subnetActions} />,
  Detail: detail(subnets, SubnetPage),
});

const columns: Column<Subnet>[] = [
  nameColumn(subnets),
  optional(t.subnet.cidr, (subnet) => subnet.privateIpCidr),
  {
    title: t.subnet.free,
    value: ({ live }) => live.addresses?.free,
    cell: ({ live: { addresses } }) =>
      addresses?.total ? t.outOf(number(addresses.free), number(addresses.total)) : t.subnet.dhcp,
  },
  optional(
    t.subnet.owner,
    (subnet) => projectName(subnet.projectId) || (tenants.get(subnet.tenantId)?.name ?? t.allTenants),
  ),
  optional(t.default, (subnet) => (subnet.isDefault ? t.yes : t.no)),
];

const vmsOf = (subnet: Subnet) =>
  vms.all.filter((vm) => vm.networks?.some((network) => network.subnetId === subnet.id));

function subnetActions(subnet: Subnet): Action[] {
  return [
    {
      label: t.subnet.change,
      icon: Pencil,
      when: can("change", subnet),
      run: () => openDialog(<ChangeSubnet subnet={subnet} />),
    },
    {
      label: t.subnet.makeDefault,
      icon: Star,
      when: can("change", subnet) && !subnet.isDefault,
      run: () => api.POST("/v1/subnets/{id}/set_default", on(subnet)),
    },
    deleteAction(subnet, t.subnet.deleteHelp, (api) => api.DELETE("/v1/subnets/{id}", on(subnet)), {
      blocker: stillHas(subnet, { vms: vmsOf(subnet) }),
    }),
  ];
}

function SubnetPage({ of: subnet }: { of: Subnet }) {
  return (
    <Page
      title={subnet.name}
      parent={subnetSection}
      state={subnet.state}
      summary={subnet.description}
      actions={subnetActions(subnet)}
    >
      <Facts
        facts={[
          ...factsFrom(columns, subnet),
          [t.subnet.range, subnet.lowIpStatic && `${subnet.lowIpStatic} – ${subnet.highIpStatic}`],
          [t.subnet.gateway, subnet.gateway],
          [t.subnet.dns, subnet.dnsServerAddresses?.join(", ")],
          [t.subnet.mtu, subnet.mtu],
          [t.subnet.docker, subnet.dockerCidr],
          [t.host.networks, subnet.portGroups.names.join(", ")],
          ...commonFacts(subnet),
        ]}
      />
      <h2>{t.vm.title}</h2>
      <VMTable rows={vmsOf(subnet)} />
    </Page>
  );
}
