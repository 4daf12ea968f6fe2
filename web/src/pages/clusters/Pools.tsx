import { Plus } from "lucide-preact";
import { useState } from "preact/hooks";
import { api, on, type Schema } from "../../api/client";
import { zones, type Cluster } from "../../api/store";
import { term } from "../../format";
import { words } from "../../lists";
import { flavorOptions, NameInput, NumberInput, optionsOf } from "../../parts/fields";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Checkbox, Input, Select, type Values } from "../../ui/Form";
import { Facts } from "../../ui/Page";
import { canResizeNow } from "./actions";
import { drainFrom, DrainOptions } from "./drain";
import { WorkerCount } from "./sizes";

type Pool = Schema["Pool"];

interface Props {
  cluster: Cluster;
  pool: Pool;
}

const runsPods = (cluster: Cluster) => cluster.type === "KUBERNETES";

const onPool = (cluster: Cluster, pool: Pool) => ({ params: { path: { id: cluster.id, pool: pool.name } } });

export function resizePool(cluster: Cluster, pool: Pool, body: Schema["PoolResizeOperation"]) {
  return api.POST("/v1/clusters/{id}/pools/{pool}/resize", { ...onPool(cluster, pool), body });
}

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
              when: canResizeNow(cluster),
              run: () => openDialog(<AddPool cluster={cluster} />),
            },
          ]}
        />
      </div>
      <div class="tiles">
        {cluster.pools.map((pool) => (
          <PoolCard key={pool.name} cluster={cluster} pool={pool} />
        ))}
      </div>
    </>
  );
}

export const rangeOf = ({ autoscaling: range }: Pool) =>
  range?.max ? t.pool.range(range.min ?? 0, range.max) : undefined;

export const labelsOf = ({ labels = {} }: Pool) =>
  Object.entries(labels)
    .map((pair) => pair.join("="))
    .join(", ");

export const taintsOf = ({ taints = [] }: Pool) =>
  taints.map(({ key, value, effect }) => `${key}${value ? `=${value}` : ""}:${effect}`).join(", ");

function PoolCard(props: Props) {
  const { cluster, pool } = props;
  return (
    <Facts
      title={t.pool.named(pool.name)}
      facts={[
        [t.field.nodes, pool.count],
        [t.pool.autoscaling, rangeOf(pool) ?? term("OFF")],
        [t.field.flavor, pool.flavor],
        [t.field.zone, pool.zone],
        [t.pool.labels, labelsOf(pool)],
        [t.pool.taints, taintsOf(pool)],
      ]}
    >
      <Actions
        actions={[
          { label: t.resize, when: canResizeNow(cluster), run: () => openDialog(<ResizePool {...props} />) },
          {
            label: t.delete,
            when: canResizeNow(cluster) && cluster.pools.length > 1,
            run: () => openDialog(<DeletePool {...props} />),
          },
        ]}
      />
    </Facts>
  );
}

function PoolSize({ cluster, pool }: { cluster: Cluster; pool?: Pool }) {
  const [automatic, setAutomatic] = useState(Boolean(pool?.autoscaling?.max));
  const count = pool?.count ?? 1;
  return (
    <>
      {runsPods(cluster) && (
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
      ) : pool ? (
        <WorkerCount now={count} nodes={{ cluster, group: pool }} />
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

/** parsePair reads kubectl's notation KEY[=VALUE][:EFFECT]. The server validates the parts. */
function parsePair(word: string): Required<Schema["Taint"]> {
  const [pair = "", effect = "NoSchedule"] = word.split(":");
  const [key = "", value = ""] = pair.split("=");
  return { key, value, effect: effect as Schema["Taint"]["effect"] };
}

function AddPool({ cluster }: { cluster: Cluster }) {
  const send = (values: Values) =>
    api.POST("/v1/clusters/{id}/pools", {
      ...on(cluster),
      body: {
        name: values("name"),
        flavor: values("flavor"),
        zoneId: values("zone"),
        labels: Object.fromEntries(
          words(values("labels"))
            .map(parsePair)
            .map(({ key, value }) => [key, value]),
        ),
        taints: words(values("taints")).map(parsePair),
        ...sizeFrom(values),
      },
    });
  return (
    <FormDialog title={t.pool.add} verb={t.pool.add} send={send}>
      <NameInput maxLength={20} />
      <div class="columns">
        <Select label={t.field.flavor} name="flavor" options={[["", t.default], ...flavorOptions("vm")]} />
        <Select label={t.field.zone} name="zone" options={[["", t.pool.anyZone], ...optionsOf(zones.all)]} />
        {runsPods(cluster) && <Input label={t.pool.labels} name="labels" hint={t.pool.labelsHint} />}
        {runsPods(cluster) && <Input label={t.pool.taints} name="taints" hint={t.pool.taintsHint} />}
      </div>
      <PoolSize cluster={cluster} />
    </FormDialog>
  );
}

function ResizePool({ cluster, pool }: Props) {
  return (
    <FormDialog
      title={t.resizeTitle(pool.name)}
      description={t.cluster.resizeHelp}
      verb={t.resize}
      send={(values) => resizePool(cluster, pool, { ...sizeFrom(values, pool), ...drainFrom(values) })}
    >
      <PoolSize cluster={cluster} pool={pool} />
      <DrainOptions />
    </FormDialog>
  );
}

function DeletePool({ cluster, pool }: Props) {
  return (
    <FormDialog
      title={t.deleteTitle(pool.name)}
      description={t.pool.deleteHelp}
      verb={t.delete}
      destroys={pool.name}
      send={(values) =>
        api.DELETE("/v1/clusters/{id}/pools/{pool}", {
          params: { ...onPool(cluster, pool).params, query: drainFrom(values) },
        })
      }
    >
      <DrainOptions />
    </FormDialog>
  );
}
