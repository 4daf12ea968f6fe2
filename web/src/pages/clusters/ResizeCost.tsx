import type { Schema } from "../../api/client";
import { flavors, projects, type Cluster } from "../../api/store";
import { inUnit } from "../../format";
import { sum } from "../../lists";
import { QuotaMeters, type QuotaLine } from "../../parts/Quota";
import { t } from "../../text";
import { Notice } from "../../ui/Notice";

export interface Nodes {
  cluster: Cluster;
  group: Pick<Schema["NodeGroup"], "flavor" | "diskFlavor">;
}

const defaultDiskGb = 8;

function costOfNode({ cluster, group }: Nodes): QuotaLine[] {
  const costOf = (kind: string, name?: string) =>
    flavors.all.find((flavor) => flavor.kind === kind && flavor.name === name)?.cost ?? [];
  return [
    ...costOf("vm", group.flavor),
    ...costOf("ephemeral-disk", group.diskFlavor),
    { key: "ephemeral-disk.capacity", value: cluster.diskSizeGb ?? defaultDiskGb, unit: "GB" },
  ];
}

/** ResizeCost shows what further nodes take from the project's quota. The server has the last word. */
export function ResizeCost({ nodes, added }: { nodes: Nodes; added: number }) {
  const cost = costOfNode(nodes);
  const quota = (projects.get(nodes.cluster.projectId)?.live.quota ?? [])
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
