import { useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { timeOfDay } from "../format";
import { t } from "../text";
import { theme } from "./theme";

interface Props {
  label: string;
  limit: number;
  /** Milliseconds since the Unix epoch. */
  times: number[];
  /** A null value leaves a gap. */
  values: (number | null)[];
  format: (value: number) => string;
  /** Binary charts have grid lines at powers of two. */
  binary?: boolean;
}

const height = 150;
const powersOfTwo = Array.from({ length: 52 }, (_, i) => 2 ** i);

/** Chart plots one time series. Its caption has the value under the pointer, or the latest one. */
export default function Chart(props: Props) {
  const { label, limit, times, values, format } = props;
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const [cursor, setCursor] = useState(-1);

  useLayoutEffect(() => {
    const element = box.current!;
    const chart = (plot.current = new uPlot(options(element, props, setCursor), [[], [], []], element));
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      chart.destroy();
    };
  }, [theme.value]);

  useLayoutEffect(() => {
    plot.current?.setData([times, values, times.map(() => limit || null)]);
  }, [times, values, limit, theme.value]);

  const known = values.filter((value) => value !== null);
  const shown = values[cursor] ?? known.at(-1);
  return (
    <figure class="chart">
      <figcaption>
        <span class="muted">{label}</span>
        <strong>{shown === undefined ? t.usage.none : t.outOf(format(shown), format(limit))}</strong>
        <small>{cursor >= 0 && timeOfDay(times[cursor])}</small>
      </figcaption>
      <div ref={box} role="img" aria-label={t.usage.describe(label, format(Math.max(0, ...known)))} />
    </figure>
  );
}

function options(
  element: HTMLElement,
  { format, binary }: Props,
  onCursor: (index: number) => void,
): uPlot.Options {
  // A canvas cannot use CSS variables, so the style sheet passes the colors in these properties.
  const { color, accentColor, borderColor, fontFamily } = getComputedStyle(element);
  const axis = { stroke: color, font: `11px ${fontFamily}`, ticks: { show: false } };
  return {
    width: element.clientWidth,
    height,
    ms: 1,
    legend: { show: false },
    cursor: { y: false, points: { show: false }, drag: { x: false }, sync: { key: "usage" } },
    scales: { y: { range: (_, _min, max) => [0, 1.05 * max || 1] } },
    series: [
      {},
      { stroke: accentColor, width: 1.5, fill: `color-mix(in srgb, ${accentColor} 12%, transparent)` },
      // The capacity is a series, so the scale includes it, and a nearly empty disk looks empty.
      { stroke: color, width: 1, dash: [4, 4], points: { show: false } },
    ],
    axes: [
      { ...axis, size: 24, space: 60, grid: { show: false }, values: (_, all) => all.map(timeOfDay) },
      {
        ...axis,
        size: 54,
        space: 26,
        incrs: binary ? powersOfTwo : undefined,
        grid: { stroke: borderColor, width: 1 },
        values: (_, all) => all.map(format),
      },
    ],
    hooks: { setCursor: [(chart) => onCursor(chart.cursor.idx ?? -1)] },
  };
}
