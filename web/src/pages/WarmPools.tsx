import { Flame, Plus, Scaling } from "lucide-preact";
import { useState } from "preact/hooks";
import { api, on, problemOf, type Problem, type Schema } from "../api/client";
import { can } from "../api/collection";
import { enabledKind, enabledKinds, roleIn, type Kind, type Role } from "../api/kinds";
import { clustersIn, tenants, vmsIn, warmPools, type WarmPool } from "../api/store";
import { canOnSystem } from "../api/stream";
import { commonFacts, factsFrom, nameColumn, optional } from "../parts/columns";
import { Conditions } from "../parts/Conditions";
import { NameInput, NumberInput, optionsOf, sizeOf } from "../parts/fields";
import { SettingFacts, typeTitle } from "../parts/kinds";
import { deleteAction, detail, ListPage, section, showCreated, type Section } from "../parts/section";
import { ClusterTable, VMTable } from "../parts/tables";
import { t } from "../text";
import type { Action } from "../ui/Actions";
import { FormDialog, InfoDialog, openDialog } from "../ui/Dialog";
import { Select, type Option, type Values } from "../ui/Form";
import { ProblemNotice } from "../ui/Notice";
import { Facts, Loading, Page } from "../ui/Page";
import type { Column } from "../ui/Table";
import { RoleFields, SettingFields, TypeField } from "./clusters/kindFields";
import { countOf, suggestedWorkers, type Choices } from "./clusters/spec";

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

/** spareRoles adds the machines of containers, which boot the image of swarms. */
const spareRoles = (kind: { type: string; roles: Role[] }) => [
  ...kind.roles.map(({ name }) => name),
  ...(kind.type === "SWARM" ? ["container"] : []),
];

function countIn(group: Role["group"], { template, spareRole }: WarmPool) {
  const role = roleIn(group, enabledKind(template.type));
  return role && !spareRole ? countOf(role, template) : undefined;
}

const columns: Column<WarmPool>[] = [
  nameColumn(warmPools),
  { title: t.warmPool.ready, value: (pool) => t.outOf(pool.ready, pool.size) },
  optional(t.field.type, (pool) => typeTitle(pool.template.type)),
  optional(t.warmPool.keeps, ({ spareRole }) => (spareRole ? t.warmPool.spares(spareRole) : t.cluster.title)),
  optional(t.cluster.controlPlane, (pool) => countIn("controlPlane", pool)),
  optional(t.cluster.workers, (pool) => countIn("workers", pool)),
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
    deleteAction(pool, t.warmPool.deleteHelp, (api) => api.DELETE("/v1/warm-pools/{id}", on(pool))),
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
        <SettingFacts kind={enabledKind(pool.template.type)} values={pool.template.settings} />
        <Conditions of={pool} />
      </div>
      <h2>{pool.spareRole ? t.warmPool.spares(pool.spareRole) : t.cluster.title}</h2>
      {pool.spareRole ? <VMTable rows={vmsIn(pool.id)} /> : <ClusterTable rows={clustersIn(pool.id)} />}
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
  const { value: kinds, problem } = enabledKinds.value;
  if (kinds?.length) return <WarmPoolForm kinds={kinds} />;
  return (
    <InfoDialog title={t.warmPool.add}>
      {kinds ? (
        <p>{t.createCluster.noType()}</p>
      ) : problem ? (
        <ProblemNotice problem={problem} />
      ) : (
        <Loading />
      )}
    </InfoDialog>
  );
}

function WarmPoolForm({ kinds }: { kinds: Kind[] }) {
  const [fields, setFields] = useState<Choices>({});
  const [problem, setProblem] = useState<Problem>();
  const kind = kinds.find(({ type }) => type === fields.type) ?? kinds[0]!;
  const spec = { ...fields, type: kind.type, workerCount: fields.workerCount ?? suggestedWorkers(kind) };
  function change(changed: Choices) {
    setFields({ ...fields, ...changed });
    setProblem(undefined);
  }
  async function send(values: Values) {
    const body = {
      ...spec,
      name: values("name"),
      tenantId: values("tenant"),
      size: Number(values("size")),
      spareRole: values("keeps"),
    };
    try {
      await showCreated(warmPools, api.POST("/v1/warm-pools", { body }));
    } catch (error) {
      setProblem(problemOf(error));
      throw error;
    }
  }
  const props = { kind, spec, change };
  return (
    <FormDialog title={t.warmPool.add} description={t.warmPool.summary} verb={t.create} send={send}>
      <div class="columns">
        <NameInput />
        <NumberInput label={t.warmPool.size} name="size" initial={1} />
        <TypeField {...props} kinds={kinds} />
        <Select
          key={kind.type}
          label={t.warmPool.keeps}
          name="keeps"
          options={[
            ["", t.cluster.title],
            ...spareRoles(kind).map((name): Option => [name, t.warmPool.spares(name)]),
          ]}
        />
        <Select
          label={t.field.tenant}
          name="tenant"
          options={[["", t.allTenants], ...optionsOf(tenants.all)]}
        />
      </div>
      <RoleFields {...props} roles={kind.roles} />
      {kind.settings && <SettingFields {...props} problem={problem} />}
    </FormDialog>
  );
}
