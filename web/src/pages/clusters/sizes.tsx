// The fields that change the size of a group of nodes. Both say what the change will do.
import { useState } from "preact/hooks";
import { NumberInput } from "../../parts/fields";
import { t } from "../../text";
import { Segments } from "../../ui/Form";

export function WorkerCount({ now, autofocus }: { now: number; autofocus?: boolean }) {
  const [count, setCount] = useState(now);
  return (
    <NumberInput
      label={t.field.nodes}
      name="count"
      initial={now}
      max={1000}
      hint={<Effect from={now} to={count} />}
      onValue={(value) => setCount(value ? Number(value) : now)}
      autofocus={autofocus}
    />
  );
}

export function CountChoice({ now, choices }: { now: number; choices: number[] }) {
  const [count, setCount] = useState(now);
  return (
    <Segments
      label={t.field.nodes}
      name="count"
      options={choices.map((n) => [String(n), String(n)])}
      hint={<Effect from={now} to={count} />}
      value={String(count)}
      onValue={(value) => setCount(Number(value))}
    />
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
