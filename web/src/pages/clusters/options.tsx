// The options of a cluster, as its type describes them.
import type { Schema } from "../../api/client";
import { kindOf } from "../../api/kinds";
import type { Cluster } from "../../api/store";
import { NumberInput } from "../../parts/fields";
import { Input, type Values } from "../../ui/Form";

type Option = Schema["ClusterOption"];
type Value = string | number;

/** optionsOf leaves out deletion protection, which the page offers in the same way for all objects. */
const optionsOf = (cluster: Cluster) =>
  kindOf(cluster)?.options?.filter(({ name }) => name !== "deletionProtection") ?? [];

const valueOf = (cluster: Cluster, option: Option) =>
  cluster[option.name as keyof Cluster] as Value | undefined;

export const optionFacts = (cluster: Cluster) =>
  optionsOf(cluster).map((option): [string, string | undefined] => {
    const value = valueOf(cluster, option);
    return [option.title, value ? [value, option.unit].join(" ").trim() : undefined];
  });

export function OptionFields({ cluster }: { cluster: Cluster }) {
  return optionsOf(cluster).map((option) => {
    const field = { name: option.name, label: option.title, hint: option.description, required: false };
    const value = valueOf(cluster, option);
    return option.type === "integer" ? (
      <NumberInput
        key={option.name}
        {...field}
        unit={option.unit}
        max={option.maximum}
        initial={value as number}
      />
    ) : (
      <Input key={option.name} {...field} defaultValue={value as string} />
    );
  });
}

/** changedOptions returns the options whose fields differ from the cluster. */
export function changedOptions(cluster: Cluster, values: Values) {
  const changed: Record<string, Value> = {};
  for (const option of optionsOf(cluster)) {
    const read = option.type === "integer" ? Number : String;
    const value = read(values(option.name));
    if (value !== read(valueOf(cluster, option) ?? "")) changed[option.name] = value;
  }
  return changed;
}
