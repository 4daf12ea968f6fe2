import { flavors, projects } from "../../api/store";
import { inUnit } from "../../format";
import { sum } from "../../lists";
import { fullCost, QuotaMeters, type QuotaLine } from "../../parts/Quota";
import { t } from "../../text";
import { Notice } from "../../ui/Notice";
import type { Group } from "./groups";

const defaultDiskGb = 8;

function costOfNode({ cluster, role, nodes }: Group): QuotaLine[] {
  const costOf = (kind: string, name?: string) =>
    flavors.all.filter((flavor) => flavor.kind === kind && flavor.name === name).flatMap(fullCost);
  const dataDiskGb = role.dataDiskGb ? (cluster.dataDiskGb ?? role.dataDiskGb) : 0;
  return [
    ...costOf("vm", nodes.flavor),
    ...costOf("ephemeral-disk", nodes.diskFlavor),
    { key: "ephemeral-disk.capacity", value: cluster.diskSizeGb ?? defaultDiskGb, unit: "GB" },
    { key: "persistent-disk.capacity", value: dataDiskGb, unit: "GB" },
  ];
}

/** ResizeCost shows what further nodes take from the project's quota. The server has the last word. */
export function ResizeCost({ group, added }: { group: Group; added: number }) {
  const cost = costOfNode(group);
  const quota = (projects.get(group.cluster.projectId)?.live.quota ?? [])
    .map((use) => ({
      ...use,
      requested: added * sum(cost, (line) => (line.key === use.key ? inUnit(line, use.unit) : 0)),
    }))
    .filter((use) => use.requested > 0);
  if (quota.length === 0) return null;
  return (
    <div class="stack full-row" role="group" aria-label={t.createCluster.cost}>
      <QuotaMeters quota={quota} />
      {quota.some((use) => use.requested > use.free) && <Notice tone="warn" title={t.cluster.overQuota} />}
    </div>
  );
}
