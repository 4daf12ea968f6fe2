import { Download, RotateCw } from "lucide-preact";
import { useState } from "preact/hooks";
import { answer, api, on } from "../../api/client";
import type { VM } from "../../api/store";
import { number } from "../../format";
import { LogText } from "../../parts/LogText";
import { param, setParam } from "../../router";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { Select } from "../../ui/Form";
import { save } from "../../ui/save";
import { useAsync } from "../../ui/useAsync";

const lineCounts = [200, 1000, 10_000];

/** NodeLogs reads only on request, because the audit log records each read. */
export default function NodeLogs({ vm, clusterId }: { vm: VM; clusterId: string }) {
  const unit = param("unit");
  const [lines, setLines] = useState("200");
  const [reads, setReads] = useState(0);
  const nodes = useAsync(
    () => answer(api.GET("/v1/clusters/{id}/nodes", on({ id: clusterId }))),
    [clusterId],
  );
  const log = useAsync(async () => {
    const params = { path: { id: clusterId, node: vm.id }, query: { unit, lines: Number(lines) } };
    const { data } = await api.GET("/v1/clusters/{id}/nodes/{node}/logs", { params, parseAs: "text" });
    return data ?? "";
  }, [vm.id, unit, lines, reads]);
  const units = new Set(nodes.value?.items.find(({ id }) => id === vm.id)?.units);
  if (unit) units.add(unit);
  return (
    <>
      <div class="toolbar to-end">
        <div class="actions">
          <Select
            label={t.log.unit}
            options={[["", t.log.wholeJournal], ...[...units].map((name): [string, string] => [name, name])]}
            value={unit}
            onValue={(name) => setParam("unit", name)}
          />
          <Select
            label={t.log.lines}
            options={lineCounts.map((count) => [String(count), number(count)])}
            value={lines}
            onValue={setLines}
          />
        </div>
        <Actions
          actions={[
            { label: t.log.refresh, icon: RotateCw, when: true, run: () => setReads(reads + 1) },
            {
              label: t.log.download,
              icon: Download,
              when: Boolean(log.value),
              run: () => save(`${vm.name}.log`, log.value ?? "", "text/plain"),
            },
          ]}
        />
      </div>
      <LogText name={vm.name} {...log} />
    </>
  );
}
