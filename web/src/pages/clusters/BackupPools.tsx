import type { Schema } from "../../api/client";
import { sum } from "../../lists";
import { t } from "../../text";
import { Checkbox } from "../../ui/Form";
import { Notice } from "../../ui/Notice";
import { Card } from "../../ui/Page";
import { labelsOf, taintsOf } from "./marks";
import { rangeOf } from "./Pools";

interface Props {
  pools: Schema["Pool"][];
  /** The server restores the pools only if the request has no number of workers. */
  workerCount?: number;
  onChange: (workerCount?: number) => void;
}

/** BackupPools shows the pools that a new cluster gets from its backup, and what it loses without them. */
export function BackupPools({ pools, workerCount, onChange }: Props) {
  const restored = workerCount === undefined;
  return (
    <Card title={t.tabs.pools}>
      <Checkbox
        label={t.createCluster.restorePools}
        checked={restored}
        onChange={() => onChange(restored ? sum(pools, (pool) => pool.count) : undefined)}
      />
      {restored ? (
        <dl class="facts">
          {pools.map((pool) => (
            <div key={pool.name}>
              <dt>{pool.name}</dt>
              <dd>
                {[
                  rangeOf(pool) ?? t.nodes(pool.count),
                  pool.flavor,
                  pool.zone,
                  labelsOf(pool),
                  taintsOf(pool),
                ]
                  .filter(Boolean)
                  .join(" · ")}
              </dd>
            </div>
          ))}
        </dl>
      ) : (
        <Notice tone="warn" title={t.createCluster.losesPools(pools.slice(1).map((pool) => pool.name))}>
          <p>{t.createCluster.losesPoolsEffect}</p>
        </Notice>
      )}
    </Card>
  );
}
