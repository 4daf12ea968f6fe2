import { Flame, Plus, Scaling } from "lucide-preact";
import { api, on, type Schema } from "../api/client";
import { can } from "../api/collection";
import { clustersIn, tenants, warmPools, type WarmPool } from "../api/store";
import { canOnSystem, session } from "../api/stream";
import { term } from "../format";
import { commonFacts, factsFrom, nameColumn, optional } from "../parts/columns";
import { Conditions } from "../parts/Conditions";
import { NameInput, NumberInput, optionsOf, sizeOf } from "../parts/fields";
import { deleteAction, detail, ListPage, section, showCreated, type Section } from "../parts/section";
import { ClusterTable } from "../parts/tables";
import { t } from "../text";
import type { Action } from "../ui/Actions";
import { FormDialog, openDialog } from "../ui/Dialog";
import { Select, type Values } from "../ui/Form";
import { Facts, Page } from "../ui/Page";
import type { Column } from "../ui/Table";

export const warmPoolSection: Section<Schema["WarmPool"]> = section({
  ...t.warmPool,
  icon: Flame,
  collection: warmPools,
  allowed: () => canOnSystem("view"),
  create: () => ({
    label: t.warmPool.add,
    icon: Plus,
    when: canOnSystem("create"),
    run: () => openDialog(<CreateWarmPool />),
  }),
  List: () => <ListPage of={warmPoolSection} columns={columns} />,
  Detail: detail(warmPools, WarmPoolPage),
});

const columns: Column<WarmPool>[] = [
  nameColumn(warmPools),
  { title: t.warmPool.ready, value: (pool) => t.outOf(pool.ready, pool.size) },
  optional(t.cluster.controlPlane, (pool) => pool.template.controlPlaneCount ?? 1),
  optional(t.cluster.workers, (pool) => pool.template.workerCount ?? 1),
  optional(t.field.tenant, (pool) => tenants.get(pool.tenantId)?.name ?? t.allTenants),
  optional(t.warmPool.claimed, (pool) => pool.claimed),
];

function WarmPoolPage({ of: pool }: { of: WarmPool }) {
  const actions: Action[] = [
    {
      label: t.resize,
      icon: Scaling,
      when: can("change", pool),
      run: () => openDialog(<ResizeWarmPool pool={pool} />),
    },
    deleteAction(pool, t.warmPool.deleteHelp, () => api.DELETE("/v1/warm-pools/{id}", on(pool))),
  ];
  return (
    <Page title={pool.name} parent={warmPoolSection} state={pool.state} actions={actions}>
      <div class="columns">
        <Facts
          facts={[
            ...factsFrom(columns, pool),
            [t.quota.reserved, sizeOf({ cost: pool.reserved ?? [] })],
            ...commonFacts(pool),
          ]}
        />
        <Conditions of={pool} />
      </div>
      <h2>{t.cluster.title}</h2>
      <ClusterTable rows={clustersIn(pool.id)} />
    </Page>
  );
}

function ResizeWarmPool({ pool }: { pool: WarmPool }) {
  const send = (values: Values) =>
    api.POST("/v1/warm-pools/{id}/resize", { ...on(pool), body: { size: Number(values("size")) } });
  return (
    <FormDialog title={t.resizeTitle(pool.name)} verb={t.resize} send={send}>
      <NumberInput label={t.warmPool.size} name="size" initial={pool.size} />
    </FormDialog>
  );
}

function CreateWarmPool() {
  function send(values: Values) {
    const body: Schema["WarmPoolCreateSpec"] = {
      name: values("name"),
      type: values("type"),
      tenantId: values("tenant"),
      size: Number(values("size")),
      controlPlaneCount: Number(values("controlPlane")),
      workerCount: Number(values("workers")),
    };
    return showCreated(warmPools, api.POST("/v1/warm-pools", { body }));
  }
  return (
    <FormDialog title={t.warmPool.add} description={t.warmPool.summary} verb={t.create} send={send}>
      <div class="columns">
        <NameInput />
        <NumberInput label={t.warmPool.size} name="size" initial={1} />
        <Select
          label={t.field.type}
          name="type"
          required
          options={session.value?.clusterTypes.map(({ type }) => [type, term(type)]) ?? []}
        />
        <Select
          label={t.field.tenant}
          name="tenant"
          options={[["", t.allTenants], ...optionsOf(tenants.all)]}
        />
        <NumberInput
          label={t.cluster.controlPlane}
          name="controlPlane"
          min={1}
          max={5}
          step={2}
          rule={t.warmPool.controlPlaneRule}
          initial={1}
        />
        <NumberInput label={t.cluster.workers} name="workers" initial={2} />
      </div>
    </FormDialog>
  );
}
