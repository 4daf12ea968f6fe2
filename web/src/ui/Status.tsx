import { CircleCheck, CircleDashed, CircleDot, CircleX, TriangleAlert } from "lucide-preact";
import { term } from "../format";

export type Tone = "good" | "busy" | "warn" | "bad" | "idle";

const states: [Tone, string[]][] = [
  ["good", ["READY", "STARTED", "COMPLETED", "ATTACHED", "OK", "ACTIVE", "INFO", "True", "Available"]],
  ["busy", ["CREATING", "RESIZING", "PENDING_DELETE", "IN_PROGRESS", "DRAINING", "LEAVING", "Pending"]],
  [
    "warn",
    [
      "SUSPENDED",
      "PAUSED",
      "BACKGROUND_PAUSED",
      "MAINTENANCE",
      "DRAIN_BLOCKED",
      "DEGRADED",
      "WARNING",
      "False",
      "NotReady",
      "NoReport",
      "Unknown",
      "UNKNOWN",
    ],
  ],
  ["bad", ["ERROR", "RECOVERABLE_ERROR", "FATAL_ERROR", "UNREACHABLE", "DOWN", "GONE", "REFUSED", "Failed"]],
];

export const toneOf = (state: string): Tone =>
  states.find(([, names]) => names.includes(state))?.[0] ?? "idle";

// Each tone has its own shape, so that no meaning depends on color alone.
const icons = { good: CircleCheck, busy: CircleDot, warn: TriangleAlert, bad: CircleX, idle: CircleDashed };

export function ToneIcon({ tone }: { tone: Tone }) {
  const Icon = icons[tone];
  return <Icon class="tone-icon" data-tone={tone} />;
}

export function Status({ state }: { state: string }) {
  return (
    <span class="status" data-tone={toneOf(state)}>
      {term(state)}
    </span>
  );
}
