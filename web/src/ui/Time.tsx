import { signal } from "@preact/signals";
import { dateTime, duration, fromNow } from "../format";

const now = signal(Date.now());
setInterval(() => (now.value = Date.now()), 1000);

export function Time({ at }: { at?: number }) {
  if (!at) return null;
  return (
    <time dateTime={new Date(at).toISOString()} title={dateTime(at)}>
      {fromNow(at - now.value)}
    </time>
  );
}

/** Elapsed shows how long something took, and keeps counting until it ends. */
export function Elapsed({ of }: { of: { startedTime?: number; endTime?: number } }) {
  if (!of.startedTime) return null;
  return <span class="figure">{duration((of.endTime ?? now.value) - of.startedTime)}</span>;
}
