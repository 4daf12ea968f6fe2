// Numbers, sizes and times as people read them.
import type { Problem } from "./api/client";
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

const unitSizes: Record<string, number> = { B: 1, KB: 2 ** 10, MB: 2 ** 20, GB: GiB };

/** amount formats a value in one of the units of quotas. */
export function amount(value: number, unit: string): string {
  const size = unitSizes[unit];
  return size ? bytes(value * size) : number(value);
}

/** inUnit converts a quota's value to another unit. */
export const inUnit = ({ value, unit }: { value: number; unit: string }, wanted: string) =>
  (value * (unitSizes[unit] ?? 1)) / (unitSizes[wanted] ?? 1);

export const resourceName = (key: string) => t.quota.resources[key] ?? key;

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

/** causeOf returns the message of an error. It rewords quota errors with the page's names for resources. */
export function causeOf({ code, message, data = {} }: Problem): string {
  const { key, keys = "", limit, usage, newUsage } = data;
  if (code !== "QuotaError" || !key || !limit || !usage || !newUsage) return sentence(message);

  const format = (text: string) => amount(parseFloat(text), text.split(" ")[1] ?? ""); // "50 COUNT"
  const cause =
    newUsage === usage
      ? t.quota.belowUse(resourceName(key), format(limit), format(usage))
      : t.quota.short(resourceName(key), format(newUsage), format(limit));
  const others = keys.split(",").slice(1).map(resourceName);
  return others.length > 0 ? `${cause} ${t.quota.alsoShort(others.join(", "))}` : cause;
}

const capitalize = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

/** term translates a constant of the API. Unknown ones are spelled out: STOP_VM is "Stop VM". */
export function term(constant: string): string {
  const step = /^(?:CREATE|RESIZE)_.+_CLUSTER_(.+)$/.exec(constant)?.[1]; // without the cluster's type
  const known = t.terms[step ?? constant];
  if (typeof known === "string") return known;
  const service = step && /^SETUP_(.+)$/.exec(step)?.[1];
  return service ? t.task.startService(spellOut(service)) : spellOut(step ?? constant);
}

const acronyms = /\b(acl|api|ca|cni|cpu|dns|gb|iso|mb|tls|ui|url|vm)(?=s?\b)/g;

/** spellOut turns an identifier into words: maxMemory is "Max memory". */
export function spellOut(name: string): string {
  const words = name
    .replace(/([a-z])([A-Z])/g, "$1 $2")
    .replace(/([A-Z])([A-Z][a-z]{2})/g, "$1 $2")
    .replace(/[_-]/g, " ")
    .toLowerCase();
  return capitalize(words.replace(acronyms, (word) => word.toUpperCase()));
}

/** shellWord quotes an argument for a POSIX shell if necessary. */
export function shellWord(word: string): string {
  return /^[\w.,:/=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
