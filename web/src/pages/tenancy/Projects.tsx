import { Folder, Plus } from "lucide-preact";
import { api, on, type Schema } from "../../api/client";
import { can, type Live } from "../../api/collection";
import {
  clustersIn,
  disksIn,
  projectName,
  projects,
  tenantOf,
  tenants,
  tickets,
  vmsIn,
  type Project,
  type Ticket,
} from "../../api/store";
import { nameColumn, optional } from "../../parts/columns";
import { NameInput, NumberInput } from "../../parts/fields";
import { linkTo } from "../../parts/links";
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
import { ClusterTable, DiskTable, VMTable } from "../../parts/tables";
import { Webhooks } from "../../parts/Webhooks";
import { t } from "../../text";
import { perform, type Action } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Checkbox, Select, type Values } from "../../ui/Form";
import { MeterLegend, Share } from "../../ui/Meter";
import { Card, Page, Tabs } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { createClusterAction } from "../clusters/Create";
import { Hours, Rules } from "../later";
import { Access } from "./Access";
import { quotaAction } from "./limits";

export const projectSection: Section<Schema["Project"]> = section({
  ...t.project,
  icon: Folder,
  collection: projects,
  create: () => createProjectAction(tickets.all),
  Hint: SetupHint,
  List: () => (
    <ListPage
      of={projectSection}
      columns={projectColumns}
      rows={projects.all.filter((project) => project.tenantId)}
    />
  ),
  Detail: detail(projects, ProjectPage),
});

/** fullness returns the share of its scarcest resource that a project or ticket has taken. */
export function fullness(object: Live): number {
  return Math.max(0, ...(object.live.quota ?? []).map(({ free, limit }) => limit && 1 - free / limit));
}

export const projectColumns: Column<Project>[] = [
  nameColumn(projects),
  {
    title: t.field.tenant,
    value: ({ id }) => tenantOf(id)?.name,
    cell: ({ tenantId }) => linkTo(tenants, tenantId),
  },
  optional(t.cluster.title, ({ id }) => clustersIn(id).length),
  optional(t.vm.title, ({ id }) => vmsIn(id).length),
  optional<Project>(t.quota.taken, fullness, (project) => <Share of={fullness(project)} />),
];

function ProjectPage({ of: project }: { of: Project }) {
  const { id, live } = project;
  const { limits, tenantTicketId } = project.resourceTicket;
  const actions: Action[] = [
    quotaAction(project, limits, "projects", tickets.get(tenantTicketId)?.limits),
    deleteAction(project, t.project.deleteHelp, (api) => api.DELETE("/v1/projects/{id}", on(project)), {
      blocker: stillHas(project, { clusters: clustersIn(id), vms: vmsIn(id), disks: disksIn(id) }),
    }),
    { ...createClusterAction(`?project=${id}`), variant: "primary", when: can("create", project) },
  ];
  return (
    <Page title={projectName(id)} parent={projectSection} actions={actions}>
      {live.quota && (
        <Card title={t.quota.title} aside={<MeterLegend extra={t.quota.reserved} />}>
          <QuotaMeters quota={live.quota} />
        </Card>
      )}
      {can("grant", project) && <DefaultProtection project={project} />}
      <Tabs
        clusters={<ClusterTable rows={clustersIn(id)} />}
        vms={<VMTable rows={vmsIn(id)} />}
        disks={<DiskTable rows={disksIn(id)} />}
        usage={can("view", project) && <Hours scope={{ projectId: id }} />}
        rules={can("view", project) && <Rules project={project} />}
        access={can("view", project) && <Access noun="projects" of={project} />}
        webhooks={can("grant", project) && <Webhooks scope={{ projectId: id }} editable />}
      />
    </Page>
  );
}

function DefaultProtection({ project }: { project: Project }) {
  const checked = Boolean(project.defaultDeletionProtection);
  const run = () =>
    api.PUT("/v1/projects/{id}/default_protection", {
      ...on(project),
      body: { deletionProtection: !checked },
    });
  return (
    <Checkbox
      label={t.deletionProtection.projectDefault}
      checked={checked}
      onChange={() => perform({ run })}
    />
  );
}

/** createProjectAction creates a project with a share of one of the given tickets. */
export function createProjectAction(candidates: Ticket[]): Action {
  const usable = candidates.filter((ticket) => can("create", tenants.get(ticket.tenantId)));
  return {
    label: t.project.add,
    icon: Plus,
    when: usable.length > 0,
    run: () => openDialog(<CreateProject usable={usable} />),
  };
}

function CreateProject({ usable }: { usable: Ticket[] }) {
  function send(values: Values) {
    const ticket = usable[Number(values("ticket"))]!;
    const limits: QuotaLine[] = [{ key: "subdivide.percent", value: Number(values("share")), unit: "COUNT" }];
    const body = { name: values("name"), resourceTicket: { name: ticket.name, limits } };
    return showCreated(
      projects,
      api.POST("/v1/tenants/{id}/projects", { ...on({ id: ticket.tenantId }), body }),
    );
  }
  return (
    <FormDialog title={t.project.add} verb={t.create} send={send}>
      <NameInput />
      <div class="columns">
        <Select
          label={t.field.tenant}
          name="ticket"
          options={usable.map(({ tenantId, name }, i) => [
            String(i),
            [tenants.get(tenantId)?.name, name !== "quota" && name].filter(Boolean).join(" / "),
          ])}
        />
        <NumberInput
          label={t.project.share}
          name="share"
          min={1}
          max={100}
          initial={25}
          hint={t.project.shareHint}
        />
      </div>
    </FormDialog>
  );
}
