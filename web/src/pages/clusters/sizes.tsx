import { useState } from "preact/hooks";
import { NumberInput } from "../../parts/fields";
import { Untested } from "../../parts/kinds";
import { t } from "../../text";
import { closeDialog } from "../../ui/Dialog";
import { Segments } from "../../ui/Form";
import { Notice } from "../../ui/Notice";
import type { Group } from "./groups";
import { ResizeCost } from "./ResizeCost";

/** GroupSize asks for the new size of a group of nodes, and says what the change will do. */
export function GroupSize({ group, autofocus }: { group: Group; autofocus?: boolean }) {
  const now = group.nodes.count;
  const range = group.pool?.autoscaling;
  const [count, setCount] = useState(now);
  const field = {
    label: t.field.nodes,
    name: "count",
    hint: <Effect group={group} to={count} />,
    onValue: (value: string) => setCount(value ? Number(value) : now),
  };
  return (
    <>
      {group.counts ? (
        <Segments
          {...field}
          options={group.counts.map((n) => [String(n), String(n)])}
          value={String(count)}
        />
      ) : (
        <NumberInput
          {...field}
          initial={now}
          min={range?.min}
          max={range?.max || 1000}
          autofocus={autofocus}
        />
      )}
      {range?.max ? (
        <p class="muted full-row">
          {t.pool.keptInRange(t.pool.range(range.min ?? 0, range.max))}{" "}
          <a href="?tab=pools" onClick={closeDialog}>
            {t.pool.changeRange}
          </a>
        </p>
      ) : null}
      {count > 0 && group.role.untested && (
        <div class="full-row">
          <Untested role={group.role} />
        </div>
      )}
      {count < now && group.role.dataDiskGb && (
        <div class="full-row">
          <Notice tone="warn" title={t.cluster.deletesDataDisks} />
        </div>
      )}
      <ResizeCost group={group} added={count - now} />
    </>
  );
}

function Effect({ group, to }: { group: Group; to: number }) {
  const from = group.nodes.count;
  const noun = group.role.group === "workers" ? t.role.worker : t.role.node;
  return (
    <span aria-live="polite" data-tone={to === 0 && from > 0 ? "warn" : undefined}>
      {describe(from, to, noun)}
    </span>
  );
}

function describe(from: number, to: number, noun: string): string {
  if (to === from) return t.currently(from);
  if (to > from) return t.cluster.adds(to - from);
  return to === 0 ? t.cluster.removesAll(from, noun) : t.cluster.removes(from - to);
}
