import type { Schema } from "../../api/client";
import { t } from "../../text";
import { Card } from "../../ui/Page";
import { Table } from "../../ui/Table";

const text = t.createCluster.differences;

/** Differences lists how a cluster from a backup will differ from its original. */
export function Differences({ of }: { of: Schema["ClusterPreview"] }) {
  const rows = (of.differences ?? []).map((difference) => ({ id: difference.what, ...difference }));
  return (
    <Card title={text.title}>
      <p class="muted">{text.always}</p>
      <Table
        label={text.title}
        rows={rows}
        empty={null}
        columns={[
          { title: text.what, value: (row) => row.what },
          { title: text.original, value: (row) => row.original },
          { title: text.copy, value: (row) => row.copy },
        ]}
      />
    </Card>
  );
}
