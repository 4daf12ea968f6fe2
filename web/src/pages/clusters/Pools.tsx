import { Plus } from "lucide-preact";
import { useState } from "preact/hooks";
import { api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { has, kindOf, roleIn } from "../../api/kinds";
import { subnets, zones, type Cluster } from "../../api/store";
import { term } from "../../format";
import { ChangeDialog, type Change } from "../../parts/ChangeDialog";
import { flavorOptions, NameInput, NumberInput, optionsOf, subnetsFor } from "../../parts/fields";
import { linkTo } from "../../parts/links";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { final } from "../../ui/Final";
import { Checkbox, Input, Select, type Values } from "../../ui/Form";
import { Facts } from "../../ui/Page";
import { canChangeNow, canResizeNow } from "./actions";
import { ChangePool } from "../later";
import { drainFrom, DrainOptions } from "./drain";
import { onPool, poolsOf, resizeGroup, resizePool, workerPools, type PoolGroup } from "./groups";
import { labelsFrom, labelsOf, pairsText, taintsFrom, taintsOf } from "./marks";
import { GroupSize } from "./sizes";

type Pool = Schema["Pool"];

export function Pools({ cluster }: { cluster: Cluster }) {
  return (
    <>
      <div class="toolbar">
        <p class="muted">{t.pool.summary}</p>
        <Actions
          actions={[
            {
              label: t.pool.add,
              icon: Plus,
              when: canResizeNow(cluster) && Boolean(roleIn("workers", kindOf(cluster))),
              run: () => openDialog(<AddPool cluster={cluster} />),
            },
          ]}
        />
      </div>
      <div class="tiles">
        {poolsOf(cluster).map((group) => (
          <PoolCard key={group.pool.name} group={group} />
        ))}
      </div>
    </>
  );
}

export const rangeOf = ({ autoscaling: range }: Pool) =>
  range?.max ? t.pool.range(range.min ?? 0, range.max) : undefined;

/** canAutoscale reports whether a pool, or else a new one, can have a range. */
const canAutoscale = (cluster: Cluster, pool?: Pool) => has("autoscaling", kindOf(cluster)) && !pool?.role;

function PoolCard({ group }: { group: PoolGroup }) {
  const { cluster, pool, role } = group;
  return (
    <Facts
      title={pool.role ? group.title : t.pool.named(pool.name)}
      facts={[
        [t.field.role, term(role.name)],
        [t.field.nodes, pool.count],
        [t.pool.autoscaling, canAutoscale(cluster, pool) && (rangeOf(pool) ?? term("OFF"))],
        [t.field.flavor, pool.flavor],
        [t.field.zone, pool.zone],
        [t.field.subnet, linkTo(subnets, pool.subnetId)],
        [t.pool.hostLabels, pairsText(pool.hostLabels)],
        [t.pool.labels, labelsOf(pool)],
        [t.pool.taints, taintsOf(pool)],
        [t.settings.title, pairsText(pool.settings)],
      ]}
    >
      <Actions
        actions={[
          {
            label: t.resize,
            when: canResizeNow(cluster),
            run: () => openDialog(<ResizePool group={group} />),
          },
          {
            label: t.update.action,
            when: canChangeNow(cluster) && can("grant", cluster) && has("labels", kindOf(cluster)),
            run: () => openDialog(<ChangePool cluster={cluster} pool={pool} />),
          },
          {
            label: t.delete,
            when: canResizeNow(cluster) && !pool.role && workerPools(cluster).length > 1,
            run: () => openDialog(<DeletePool cluster={cluster} pool={pool} />),
          },
        ]}
      />
    </Facts>
  );
}

function PoolSize({ cluster, group }: { cluster: Cluster; group?: PoolGroup }) {
  const pool = group?.pool;
  const [automatic, setAutomatic] = useState(Boolean(pool?.autoscaling?.max));
  const count = pool?.count ?? 1;
  return (
    <>
      {canAutoscale(cluster, pool) && (
        <Checkbox
          label={t.pool.autoscaling}
          hint={t.pool.autoscalingHint}
          checked={automatic}
          onChange={() => setAutomatic(!automatic)}
        />
      )}
      {automatic ? (
        <div class="columns">
          <NumberInput label={t.pool.min} name="min" initial={pool?.autoscaling?.min ?? count} />
          <NumberInput label={t.pool.max} name="max" min={1} initial={pool?.autoscaling?.max ?? count + 2} />
        </div>
      ) : group ? (
        <GroupSize group={group} />
      ) : (
        <NumberInput label={t.field.nodes} name="count" initial={count} />
      )}
    </>
  );
}

function sizeFrom(values: Values, pool?: Pool) {
  if (values("count")) return { count: Number(values("count")), autoscaling: {} };
  return { autoscaling: { ...pool?.autoscaling, min: Number(values("min")), max: Number(values("max")) } };
}

function AddPool({ cluster }: { cluster: Cluster }) {
  const hasLabels = has("labels", kindOf(cluster));
  const otherSubnets = subnetsFor(cluster.projectId).filter(
    (subnet) => subnet.id !== cluster.subnetId && subnet.privateIpCidr && !subnet.hostId,
  );
  const send = (values: Values) =>
    api.POST("/v1/clusters/{id}/pools", {
      ...on(cluster),
      body: {
        name: values("name"),
        flavor: values("flavor"),
        zoneId: values("zone"),
        subnetId: values("subnet"),
        hostLabels: labelsFrom(values, "hosts"),
        labels: labelsFrom(values),
        taints: taintsFrom(values),
        ...sizeFrom(values),
      },
    });
  return (
    <FormDialog title={t.pool.add} verb={t.pool.add} send={send}>
      <NameInput maxLength={20} />
      <div class="columns">
        <Select label={t.field.flavor} name="flavor" options={[["", t.default], ...flavorOptions("vm")]} />
        <Select
          label={t.field.zone}
          name="zone"
          hint={final()}
          options={[["", t.pool.anyZone], ...optionsOf(zones.all)]}
        />
        {otherSubnets.length > 0 && (
          <Select
            label={t.field.subnet}
            name="subnet"
            hint={final()}
            options={[["", t.pool.sameSubnet], ...optionsOf(otherSubnets)]}
          />
        )}
        <Input label={t.pool.hostLabels} name="hosts" hint={final(t.pool.hostLabelsHint)} />
        {hasLabels && <Input label={t.pool.labels} name="labels" hint={t.pool.labelsHint} />}
        {hasLabels && <Input label={t.pool.taints} name="taints" hint={t.pool.taintsHint} />}
      </div>
      <PoolSize cluster={cluster} />
    </FormDialog>
  );
}

function ResizePool({ group }: { group: PoolGroup }) {
  const { cluster, pool } = group;
  const change: Change = (api, values) =>
    canAutoscale(cluster, pool)
      ? resizePool(api, cluster, pool, { ...sizeFrom(values, pool), ...drainFrom(values) })
      : resizeGroup(api, group, Number(values("count")), drainFrom(values));
  return (
    <ChangeDialog
      title={t.resizeTitle(pool.name)}
      description={t.cluster.resizeHelp}
      verb={t.resize}
      change={change}
    >
      <PoolSize cluster={cluster} group={group} />
      <DrainOptions />
    </ChangeDialog>
  );
}

function DeletePool({ cluster, pool }: { cluster: Cluster; pool: Pool }) {
  return (
    <ChangeDialog
      title={t.deleteTitle(pool.name)}
      description={t.pool.deleteHelp}
      verb={t.delete}
      destroys={pool.name}
      change={(api, values) =>
        api.DELETE("/v1/clusters/{id}/pools/{pool}", {
          params: { ...onPool(cluster, pool).params, query: drainFrom(values) },
        })
      }
    >
      <DrainOptions />
    </ChangeDialog>
  );
}
