import { Plus, Users } from "lucide-preact";
import { on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { clustersIn, projectsOf, tenants, ticketsOf, vmsIn, type Tenant } from "../../api/store";
import { canOnSystem } from "../../api/stream";
import { sum } from "../../lists";
import { nameColumn, optional } from "../../parts/columns";
import { NameInput } from "../../parts/fields";
import { SetupHint } from "../../parts/missing";
import { QuotaMeters, type QuotaLine } from "../../parts/Quota";
import {
  deleteAction,
  detail,
  ListPage,
  section,
  showCreated,
  stillHas,
  type Section,
} from "../../parts/section";
import { fileAction } from "../../parts/files";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import type { Values } from "../../ui/Form";
import { MeterLegend, Share } from "../../ui/Meter";
import { Card, Page } from "../../ui/Page";
import { Table, type Column } from "../../ui/Table";
import { Hours } from "../later";
import { Access } from "./Access";
import { Addresses } from "./Addresses";
import { createTenant, LimitFields, quotaAction } from "./limits";
import { createProjectAction, fullness, projectColumns } from "./Projects";

export const tenantSection: Section<Schema["Tenant"]> = section({
  ...t.tenant,
  icon: Users,
  collection: tenants,
  create: () => ({
    label: t.tenant.add,
    icon: Plus,
    when: canOnSystem("administer"),
    run: () => openDialog(<CreateTenant />),
  }),
  Hint: SetupHint,
  List: () => <ListPage of={tenantSection} columns={columns} />,
  Detail: detail(tenants, TenantPage),
});

const assigned = ({ id }: Tenant) => Math.max(0, ...ticketsOf(id).map(fullness));

const columns: Column<Tenant>[] = [
  nameColumn(tenants),
  { title: t.project.title, value: ({ id }) => projectsOf(id).length },
  optional(t.cluster.title, ({ id }) => sum(projectsOf(id), (project) => clustersIn(project.id).length)),
  optional(t.vm.title, ({ id }) => sum(projectsOf(id), (project) => vmsIn(project.id).length)),
  optional(t.quota.assigned, assigned, (tenant) => can("view", tenant) && <Share of={assigned(tenant)} />),
];

function TenantPage({ of: tenant }: { of: Tenant }) {
  const actions = [
    deleteAction(tenant, t.tenant.deleteHelp, (api) => api.DELETE("/v1/tenants/{id}", on(tenant)), {
      blocker: stillHas(tenant, { projects: projectsOf(tenant.id) }),
    }),
    createProjectAction(ticketsOf(tenant.id)),
  ];
  return (
    <Page title={tenant.name} parent={tenantSection} actions={actions}>
      {ticketsOf(tenant.id).map((ticket) => (
        <Card
          key={ticket.id}
          title={t.tenant.ticket(ticket.name)}
          aside={
            <Actions
              actions={[
                quotaAction(ticket, ticket.limits, "resource-tickets"),
                fileAction(ticket.kind, ticket),
              ]}
            />
          }
        >
          <QuotaMeters quota={ticket.live.quota} />
          <MeterLegend extra={t.tenant.reserved} />
        </Card>
      ))}
      <Card title={t.project.title}>
        <Table
          label={t.project.title}
          rows={projectsOf(tenant.id)}
          columns={projectColumns}
          empty={t.project.empty}
        />
      </Card>
      {can("view", tenant) && <Hours scope={{ tenantId: tenant.id }} />}
      {can("view", tenant) && <Addresses tenant={tenant} />}
      {can("view", tenant) && <Access noun="tenants" of={tenant} />}
    </Page>
  );
}

function CreateTenant() {
  const send = (values: Values) => showCreated(tenants, createTenant(values));
  const suggested: QuotaLine[] = [
    { key: "vm.cpu", value: 64, unit: "COUNT" },
    { key: "vm.memory", value: 128, unit: "GB" },
  ];
  return (
    <FormDialog title={t.tenant.add} verb={t.create} send={send}>
      <NameInput />
      <LimitFields limits={suggested} />
    </FormDialog>
  );
}
