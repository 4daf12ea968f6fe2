import { ExternalLink } from "lucide-preact";
import { answer, api, type Schema } from "../api/client";
import { vms } from "../api/store";
import { measurements, session } from "../api/stream";
import { bytes, cpus } from "../format";
import { param, setParam } from "../router";
import { t } from "../text";
import { Segments } from "../ui/Form";
import { lazy } from "../ui/lazy";
import { ProblemNotice } from "../ui/Notice";
import { Card, Loading } from "../ui/Page";
import { useAsync } from "../ui/useAsync";

const Chart = lazy(() => import("../ui/Chart"));

/** Usage charts what the server has measured, and updates after each measurement. */
export function Usage({ noun, id }: { noun: "hosts" | "vms" | "clusters"; id: string }) {
  const range = param("range") === "day" ? "day" : "hour";
  const { value: series, problem } = useAsync(
    () => answer(api.GET(`/v1/${noun}/{id}/usage`, { params: { path: { id }, query: { range } } })),
    [id, range, measurements.value],
  );
  const prometheus = session.value?.prometheusUrl;
  const controls = (
    <div class="actions">
      {prometheus && (
        <a
          class="button"
          data-variant="quiet"
          href={graphLink(prometheus, id)}
          target="_blank"
          rel="noreferrer"
        >
          {t.usage.prometheus}
          <ExternalLink />
        </a>
      )}
      <Segments
        label={t.usage.range}
        options={Object.entries(t.usage.ranges)}
        value={range}
        onValue={(value) => setParam("range", value)}
      />
    </div>
  );
  return (
    <Card title={t.usage.title} aside={controls}>
      <ProblemNotice problem={problem} tone="warn" />
      {series ? <Charts series={series} /> : !problem && <Loading />}
      {series && <small>{t.usage.capacity}</small>}
    </Card>
  );
}

/** graphLink leads from a node to its cluster's graphs, because the server exports none for nodes. */
function graphLink(prometheus: string, id: string): string {
  const query = new URLSearchParams();
  ["cpu_cores", "memory_bytes", "disk_bytes"].forEach((metric, i) => {
    query.set(`g${i}.expr`, `max(pleiad_usage_${metric}{id="${vms.get(id)?.clusterId ?? id}"})`);
    query.set(`g${i}.tab`, "0");
  });
  return `${prometheus.replace(/\/$/, "")}/graph?${query}`;
}

function Charts({ series }: { series: Schema["UsageSeries"] }) {
  const { startTime, stepSeconds, capacity } = series;
  const times = series.memory.map((_, i) => startTime + i * stepSeconds * 1000);
  return (
    <div class="columns charts">
      <Chart
        label={t.field.cpu}
        times={times}
        values={series.milliCpu}
        limit={capacity.milliCpu}
        format={cpus}
      />
      <Chart
        label={t.field.memory}
        times={times}
        values={series.memory}
        limit={capacity.memory}
        format={bytes}
        binary
      />
      <Chart
        label={t.field.disk}
        times={times}
        values={series.disk}
        limit={capacity.disk}
        format={bytes}
        binary
      />
    </div>
  );
}
