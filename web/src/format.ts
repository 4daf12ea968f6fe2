// Numbers, sizes and times as people read them.
import { t } from "./text";

export const GiB = 2 ** 30;

export const number = new Intl.NumberFormat(t.locale, { maximumFractionDigits: 2 }).format;
export const dateTime = new Intl.DateTimeFormat(t.locale, {
  dateStyle: "medium",
  timeStyle: "medium",
  hourCycle: "h23",
}).format;
export const timeOfDay = new Intl.DateTimeFormat(t.locale, { timeStyle: "short", hourCycle: "h23" }).format;

const relative = new Intl.RelativeTimeFormat(t.locale, { style: "narrow" });
const byteUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

export function bytes(n: number): string {
  if (n < 1) return "0";
  const power = Math.min(Math.floor(Math.log2(n) / 10), byteUnits.length - 1);
  return `${number(Math.round((n / 1024 ** power) * 10) / 10)} ${byteUnits[power]}`;
}

export const cpus = (milliCpu: number) => number(milliCpu / 1000);

export function duration(ms: number): string {
  const seconds = Math.max(ms, 0) / 1000;
  const minutes = Math.floor(seconds / 60);
  if (minutes === 0) return `${seconds.toFixed(seconds < 10 ? 1 : 0)}s`;
  if (minutes < 60) return `${minutes}m ${Math.floor(seconds % 60)}s`;
  return `${Math.floor(minutes / 60)}h ${minutes % 60}m`;
}

/** fromNow describes a time that is ms milliseconds in the future, or in the past if negative. */
export function fromNow(ms: number): string {
  const minutes = Math.trunc(ms / 60_000);
  const hours = Math.round(minutes / 60);
  if (minutes === 0) return t.justNow;
  if (Math.abs(minutes) < 60) return relative.format(minutes, "minute");
  if (Math.abs(hours) < 48) return relative.format(hours, "hour");
  return relative.format(Math.round(hours / 24), "day");
}

/** sentence capitalizes a message of the server, unless it starts with a name like "demo-worker-0". */
export const sentence = (message: string) => message.replace(/^(?!etcd)[a-z]+( |$)/, capitalize);

const capitalize = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

/** term translates a constant of the API. Unknown ones are spelled out: STOP_VM is "Stop VM". */
export function term(constant: string): string {
  const known = t.terms[constant.replace(/^[A-Z]+_(KUBERNETES|SWARM)_CLUSTER_/, "")];
  if (known) return known;
  const words = constant
    .replace(/([a-z])([A-Z])/g, "$1 $2")
    .replace(/[_-]/g, " ")
    .toLowerCase();
  return capitalize(words.replace(/\b(vm|ca|iso|dns)(?=s?\b)/g, (word) => word.toUpperCase()));
}

/** shellWord quotes an argument for a POSIX shell if necessary. */
export function shellWord(word: string): string {
  return /^[\w.,:/=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
