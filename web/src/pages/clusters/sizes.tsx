// The fields that change the size of a group of nodes. Both say what the change will do.
import { useState } from "preact/hooks";
import type { Schema } from "../../api/client";
import { NumberInput } from "../../parts/fields";
import { t } from "../../text";
import { closeDialog } from "../../ui/Dialog";
import { Segments } from "../../ui/Form";
import { ResizeCost, type Nodes } from "./ResizeCost";

interface WorkerProps {
  now: number;
  nodes: Nodes;
  /** The range of a pool that scales automatically. */
  range?: Schema["Autoscaling"];
  autofocus?: boolean;
}

export function WorkerCount({ now, nodes, range, autofocus }: WorkerProps) {
  const [count, setCount] = useState(now);
  return (
    <>
      <NumberInput
        label={t.field.nodes}
        name="count"
        initial={now}
        min={range?.min}
        max={range?.max || 1000}
        hint={<Effect from={now} to={count} />}
        onValue={(value) => setCount(value ? Number(value) : now)}
        autofocus={autofocus}
      />
      {range?.max ? (
        <p class="muted full-row">
          {t.pool.keptInRange(t.pool.range(range.min ?? 0, range.max))}{" "}
          <a href="?tab=pools" onClick={closeDialog}>
            {t.pool.changeRange}
          </a>
        </p>
      ) : null}
      <ResizeCost nodes={nodes} added={count - now} />
    </>
  );
}

export function CountChoice({ now, nodes, choices }: { now: number; nodes: Nodes; choices: number[] }) {
  const [count, setCount] = useState(now);
  return (
    <>
      <Segments
        label={t.field.nodes}
        name="count"
        options={choices.map((n) => [String(n), String(n)])}
        hint={<Effect from={now} to={count} />}
        value={String(count)}
        onValue={(value) => setCount(Number(value))}
      />
      <ResizeCost nodes={nodes} added={count - now} />
    </>
  );
}

function Effect({ from, to }: { from: number; to: number }) {
  return (
    <span aria-live="polite" data-tone={to === 0 && from > 0 ? "warn" : undefined}>
      {describe(from, to)}
    </span>
  );
}

function describe(from: number, to: number): string {
  if (to === from) return t.currently(from);
  if (to > from) return t.cluster.adds(to - from);
  return to === 0 ? t.cluster.removesAll(from) : t.cluster.removes(from - to);
}
