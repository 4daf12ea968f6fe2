import { number } from "../format";
import { t } from "../text";
import type { Tone } from "./Status";

const nearlyFull = 0.9;

interface Props {
  label: string;
  limit: number;
  used: number;
  /** The amount that is reserved or requested in addition to the used one. */
  extra?: number;
  format?: (value: number) => string;
  /** The text above the bar. Default: the total out of the limit. */
  figure?: string;
  caption?: string;
  /** Default: a warning when the bar is nearly full. */
  tone?: Tone;
}

export function Meter({ label, limit, used, extra = 0, format = number, figure, caption, tone }: Props) {
  const total = used + extra;
  const summary = figure ?? t.outOf(format(total), format(limit));
  const width = (value: number) => ({ width: `${(100 * value) / Math.max(limit, total, 1)}%` });
  const fullness = total > limit ? "bad" : total > nearlyFull * limit ? "warn" : "busy";
  return (
    <div class="meter" data-tone={tone ?? fullness}>
      <span>{label}</span>
      <span class="figure">{summary}</span>
      <div
        class="bar"
        role="meter"
        aria-label={label}
        aria-valuemax={limit}
        aria-valuenow={Math.min(total, limit)}
        aria-valuetext={summary}
      >
        <i class="used" style={width(used)} />
        <i class="extra" style={width(extra)} />
      </div>
      {caption && <small>{caption}</small>}
    </div>
  );
}

/** MeterLegend explains the three parts of the meters next to it. */
export function MeterLegend({ extra }: { extra: string }) {
  return (
    <ul class="legend" data-tone="busy">
      <li>
        <i class="used" />
        {t.quota.used}
      </li>
      <li>
        <i class="extra" />
        {extra}
      </li>
      <li>
        <i />
        {t.quota.free}
      </li>
    </ul>
  );
}

/** Share is a small bar for a value between 0 and 1, to fit into a table. */
export function Share({ of }: { of: number }) {
  const percent = `${Math.round(100 * of)}%`;
  return (
    <div class="share" data-tone={of > nearlyFull ? "warn" : "busy"}>
      <div class="bar">
        <i class="used" style={{ width: percent }} />
      </div>
      {percent}
    </div>
  );
}
