// The hours for which projects have held their quota.
import { Download } from "lucide-preact";
import { useState } from "preact/hooks";
import { answer, api, type Schema } from "../../api/client";
import { number, resourceName } from "../../format";
import { inUsualOrder } from "../../parts/Quota";
import { t } from "../../text";
import { hoursTexts as text } from "../../texts/rules";
import { Button } from "../../ui/Button";
import { Select } from "../../ui/Form";
import { Meter } from "../../ui/Meter";
import { ProblemNotice } from "../../ui/Notice";
import { Card, Loading } from "../../ui/Page";
import { download } from "../../ui/save";
import { useAsync } from "../../ui/useAsync";

type Row = Schema["UsageHours"];
type Scope = { tenantId: string } | { projectId: string };

/** Hours charts one quota key at a time, with the newest month first. */
export function Hours({ scope }: { scope: Scope }) {
  const query = new URLSearchParams(scope).toString();
  const { value, problem } = useAsync(
    () => answer(api.GET("/v1/usage", { params: { query: scope } })),
    [query],
  );
  const [chosen, choose] = useState("vm.memory");
  if (!value) return problem ? <ProblemNotice problem={problem} /> : <Loading />;
  if (value.items.length === 0) return <Card title={t.tabs.usage}>{text.none}</Card>;

  const keys = [...new Set(inUsualOrder(value.items).map((row) => row.key))];
  const key = keys.includes(chosen) ? chosen : keys[0];
  const rows = value.items.filter((row) => row.key === key).sort((a, b) => b.month.localeCompare(a.month));
  const largest = Math.max(...rows.map((row) => row.hours));
  const labelOf = (row: Row) => ("tenantId" in scope ? `${row.month} · ${row.projectName}` : row.month);
  const save = () => {
    download("usage.csv", `/v1/usage.csv?${query}`);
  };

  return (
    <Card
      title={t.tabs.usage}
      aside={
        <Button icon={Download} onClick={save}>
          {text.download}
        </Button>
      }
    >
      <p class="muted">{text.summary}</p>
      <Select
        label={text.key}
        options={keys.map((name) => [name, resourceName(name)])}
        value={key}
        onValue={choose}
      />
      {rows.map((row) => (
        <Meter
          key={row.month + row.projectId}
          label={labelOf(row)}
          used={row.hours}
          limit={largest}
          figure={text.hours(number(row.hours), row.unit)}
          tone="busy"
        />
      ))}
    </Card>
  );
}
