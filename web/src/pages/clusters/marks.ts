// The labels and taints of a pool, in kubectl's notation. The server validates their parts.
import type { Schema } from "../../api/client";
import { cut, words } from "../../input";
import type { Values } from "../../ui/Form";

type Pool = Schema["Pool"];

export const pairsText = (pairs: Record<string, string> = {}) =>
  Object.entries(pairs)
    .map((pair) => pair.join("="))
    .join(", ");

export const labelsOf = (pool: Pool) => pairsText(pool.labels);

export const taintsOf = ({ taints = [] }: Pool) =>
  taints.map(({ key, value, effect }) => `${key}${value ? `=${value}` : ""}:${effect}`).join(", ");

export const labelsFrom = (values: Values, field = "labels") =>
  Object.fromEntries(
    words(values(field))
      .map((word) => cut(word, "="))
      .map(([key, value = ""]) => [key, value]),
  );

export const taintsFrom = (values: Values) => words(values("taints")).map(parseTaint);

/** parseTaint reads KEY[=VALUE][:EFFECT]. */
function parseTaint(word: string): Required<Schema["Taint"]> {
  const [pair, effect = "NoSchedule"] = cut(word, ":");
  const [key, value = ""] = cut(pair, "=");
  return { key, value, effect: effect as Schema["Taint"]["effect"] };
}
