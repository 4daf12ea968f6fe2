import { RotateCw } from "lucide-preact";
import { useState } from "preact/hooks";
import { answer, api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { clusters, projects, type Cluster } from "../../api/store";
import { optional, secondary } from "../../parts/columns";
import { LogText } from "../../parts/LogText";
import { param, setParam } from "../../router";
import { t } from "../../text";
import { Button } from "../../ui/Button";
import { Checkbox, Select } from "../../ui/Form";
import { Item } from "../../ui/Item";
import { Notice, ProblemNotice } from "../../ui/Notice";
import { Card, Empty, Loading } from "../../ui/Page";
import { FilterTable, Table, type Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { useAsync } from "../../ui/useAsync";

type Workload = Schema["WorkloadSummary"] & { id: string };
type Pod = Schema["PodSummary"] & { id: string };

const text = t.workloads;
const shownWarnings = 20;

/** Workloads asks only on request, because the audit log records each question. */
export default function Workloads({ cluster }: { cluster: Cluster }) {
  const [reads, setReads] = useState(0);
  const { value, problem } = useAsync(
    () => answer(api.GET("/v1/clusters/{id}/workloads", on(cluster))),
    [cluster.id, reads],
  );
  const pods = value?.pods.map((pod) => ({ ...pod, id: `${pod.namespace}/${pod.name}` })) ?? [];
  const chosen = pods.find((pod) => pod.id === param("pod"));
  return (
    <>
      <div class="toolbar">
        <span class="muted">{text.rights}</span>
        <Button icon={RotateCw} onClick={() => setReads(reads + 1)}>
          {t.log.refresh}
        </Button>
      </div>
      <ProblemNotice problem={problem} />
      {chosen && <PodLog key={chosen.id} cluster={cluster} pod={chosen} reads={reads} />}
      {!chosen && hasAlerts(cluster) && <Alerts cluster={cluster} reads={reads} />}
      {!chosen && value && <Lists overview={value} pods={pods} />}
      {!value && !problem && <Loading />}
    </>
  );
}

function hasAlerts({ projectId }: Cluster) {
  const project = projects.get(projectId);
  const isStore = (other: Cluster) =>
    other.projectId === projectId && other.addOns?.some(({ name }) => name === "monitoring-store");
  return project !== undefined && can("connect", project) && clusters.all.some(isStore);
}

function Lists({ overview, pods }: { overview: Schema["WorkloadOverview"]; pods: Pod[] }) {
  const workloads = overview.workloads.map((w) => ({ ...w, id: [w.kind, w.namespace, w.name].join("/") }));
  return (
    <>
      {overview.incomplete && (
        <Notice tone="warn" title={text.incomplete}>
          <p>{text.useKubectl}</p>
        </Notice>
      )}
      <Card title={text.title}>
        <Table label={text.title} rows={workloads} columns={workloadColumns} empty={text.noWorkloads} />
      </Card>
      <Warnings events={overview.warnings.slice(0, shownWarnings)} />
      <Card title={text.pods}>
        <FilterTable label={text.pods} rows={pods} columns={podColumns} empty={text.noPods} />
      </Card>
    </>
  );
}

/** Verdict shows Kubernetes' own words, which people search for. */
function Verdict({ troubled, children }: { troubled?: boolean; children: string }) {
  return (
    <span class="status" data-tone={troubled ? "warn" : "good"}>
      {children}
    </span>
  );
}

const workloadColumns: Column<Workload>[] = [
  { title: t.field.name, layout: "wide", value: (w) => w.name },
  {
    title: text.ready,
    value: (w) => w.ready - w.wanted,
    cell: (w) => <Verdict troubled={w.troubled}>{t.outOf(w.ready, w.wanted)}</Verdict>,
  },
  secondary(optional(text.namespace, (w) => w.namespace)),
  secondary(optional(text.kind, (w) => w.kind)),
];

const podColumns: Column<Pod>[] = [
  {
    title: t.field.name,
    layout: "wide",
    value: (pod) => pod.name,
    cell: (pod) => (
      <a href={`?${new URLSearchParams({ tab: "workloads", pod: pod.id }).toString()}`}>{pod.name}</a>
    ),
  },
  {
    title: t.field.state,
    value: (pod) => pod.status,
    cell: (pod) => <Verdict troubled={pod.troubled}>{pod.status}</Verdict>,
  },
  secondary(optional(text.namespace, (pod) => pod.namespace)),
  optional(text.node, (pod) => pod.node),
  optional(text.restarts, (pod) => pod.restarts),
];

function Warnings({ events }: { events: Schema["WarningEvent"][] }) {
  return (
    <Card title={text.warnings}>
      {events.length === 0 ? (
        <Empty title={text.noWarnings} />
      ) : (
        <ol class="items">
          {events.map((event, i) => (
            <Item
              key={i}
              state="WARNING"
              title={event.reason}
              text={event.message}
              aside={<When at={event.time} />}
            >
              <small>
                {[event.namespace, event.object, text.times(event.count)].filter(Boolean).join(" · ")}
              </small>
            </Item>
          ))}
        </ol>
      )}
    </Card>
  );
}

function Alerts({ cluster, reads }: { cluster: Cluster; reads: number }) {
  const { value, problem } = useAsync(
    () => answer(api.GET("/v1/clusters/{id}/alerts", on(cluster))),
    [cluster.id, reads],
  );
  return (
    <Card title={text.alerts}>
      <ProblemNotice problem={problem} tone="warn" />
      {!value && !problem && <Loading />}
      {value?.items.length === 0 && <Empty title={text.noAlerts} />}
      <ol class="items">
        {value?.items.map((alert, i) => (
          <Item
            key={i}
            state={alert.state === "firing" && alert.severity === "critical" ? "ERROR" : "WARNING"}
            title={alert.name}
            text={alert.summary}
            aside={<When at={alert.sinceTime} />}
          >
            <small>{[alert.state, alert.severity].filter(Boolean).join(" · ")}</small>
          </Item>
        ))}
      </ol>
    </Card>
  );
}

function When({ at }: { at: number }) {
  return (
    <small>
      <Time at={at} />
    </small>
  );
}

function PodLog({ cluster, pod, reads }: { cluster: Cluster; pod: Pod; reads: number }) {
  const [container, setContainer] = useState(pod.containers[0] ?? "");
  const [previous, setPrevious] = useState(false);
  const log = useAsync(async () => {
    const params = {
      path: { id: cluster.id, namespace: pod.namespace, pod: pod.name },
      query: { container, previous },
    };
    return (await answer(api.GET("/v1/clusters/{id}/workloads/{namespace}/{pod}/log", { params }))).text;
  }, [container, previous, reads]);
  return (
    <Card title={t.log.of(pod.id)} aside={<Button onClick={() => setParam("pod", "")}>{t.close}</Button>}>
      <div class="toolbar to-end">
        <Select
          label={t.log.container}
          options={pod.containers.map((name) => [name, name])}
          value={container}
          onValue={setContainer}
        />
        {pod.restarts > 0 && (
          <Checkbox label={t.log.previous} checked={previous} onChange={() => setPrevious(!previous)} />
        )}
      </div>
      <LogText name={pod.name} {...log} />
    </Card>
  );
}
