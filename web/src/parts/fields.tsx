// Fields and choices that several forms share.
import type { ComponentProps } from "preact";
import { useState } from "preact/hooks";
import { can, type Live } from "../api/collection";
import { flavors, images, projectName, projects, subnets, type Flavor } from "../api/store";
import { numberOf } from "../input";
import { sortBy } from "../lists";
import { t } from "../text";
import { Input, type Option } from "../ui/Form";
import { costOf } from "./Quota";

export function NameInput(props: Partial<ComponentProps<typeof Input>>) {
  return (
    <Input
      label={t.field.name}
      name="name"
      hint={t.nameRule}
      required
      maxLength={63}
      pattern="[a-zA-Z][a-zA-Z0-9\-]*"
      {...props}
    />
  );
}

interface NumberProps extends ComponentProps<typeof Input> {
  initial?: number;
  min?: number;
  max?: number;
  /** The unit of a size. The field then also accepts other units. */
  unit?: string;
}

const arrowSteps: Record<string, number | undefined> = { ArrowUp: 1, ArrowDown: -1 };

/** readNumber returns the number in a text, or why there is none. */
function readNumber(text: string, unit?: string): { number?: number; problem?: string } {
  try {
    return text.trim() ? { number: numberOf(text, unit) } : {};
  } catch (error) {
    return { problem: String(error) };
  }
}

/**
 * NumberInput gives its form a plain number. It is a text field, because a browser's number field
 * drops characters silently: "1,5" becomes 15, and "1 TB" becomes 1. It selects its text on focus,
 * so that typing replaces the number. The arrow keys step it.
 */
export function NumberInput(props: NumberProps) {
  const { initial, value, min = 0, max, unit, step, name, required = true, onValue, ...rest } = props;
  const [typed, setTyped] = useState<string>();
  const text = typed ?? String(value ?? initial ?? "");
  const rule = t.numberRule(step !== "any", min, max);
  const plain = (text: string) => String(readNumber(text, unit).number ?? "");
  const fits = (n: number) => n >= min && n <= (max ?? Infinity) && (step === "any" || Number.isInteger(n));
  function check(text: string) {
    const { number, problem } = readNumber(text, unit);
    const valid = number === undefined ? !required : fits(number);
    return problem ?? (valid ? "" : rule);
  }
  function change(text: string) {
    setTyped(text);
    onValue?.(plain(text));
  }
  function stepBy(event: KeyboardEvent) {
    const by = arrowSteps[event.key];
    if (!by) return;
    event.preventDefault();
    const next = (readNumber(text, unit).number ?? min - by) + by;
    change(String(Math.max(min, Math.min(next, max ?? Infinity))));
  }
  return (
    <>
      <Input
        inputMode={unit || min < 0 ? "text" : "decimal"}
        required={required}
        value={text}
        check={check}
        rule={check(text) || rule}
        onValue={change}
        onKeyDown={stepBy}
        onFocus={(event) => event.currentTarget.select()}
        {...rest}
      />
      <input type="hidden" name={name} value={plain(text)} disabled={rest.disabled} />
    </>
  );
}

export function OvercommitInput({
  initial,
  inherited,
  hint,
}: {
  initial?: number;
  inherited?: number;
  hint: string;
}) {
  return (
    <NumberInput
      label={t.overcommit.label}
      name="overcommit"
      initial={initial}
      placeholder={inherited?.toString()}
      hint={hint}
      required={false}
      step="any"
      min={1}
      max={64}
    />
  );
}

export const optionsOf = (objects: Live[]) => objects.map((object): Option => [object.id, object.name]);

/** projectOptions lists the projects in which the user may create things, the roomiest first. */
export function projectOptions(): Option[] {
  const allowed = projects.all.filter((project) => project.tenantId && can("create", project));
  return sortBy(
    allowed,
    (project) => -(project.live.quota?.find((use) => use.key === "vm.cpu")?.free ?? 0),
  ).map(({ id }) => [id, projectName(id)]);
}

export function flavorOptions(kind: Flavor["kind"]): Option[] {
  return flavors.all
    .filter((flavor) => flavor.kind === kind && flavor.state === "READY")
    .map((flavor) => [
      flavor.name,
      [flavor.name, sizeOf(flavor), t.flavor.purposes[flavor.name]].filter(Boolean).join(" · "),
    ]);
}

/** devicesOf returns a text such as "2 × 10de:20b5" for each model. */
export const devicesOf = ({ devices = {} }: Pick<Flavor, "devices">) =>
  Object.entries(devices).map(([id, count]) => `${count} × ${id}`);

export function sizeOf({ cost, devices }: Pick<Flavor, "cost" | "devices">): string {
  const [cpus, memory] = [costOf(cost, "vm.cpu"), costOf(cost, "vm.memory")];
  return cpus && memory ? [t.flavor.size(cpus, memory), ...devicesOf({ devices })].join(", ") : "";
}

/** versionOptions lists the node images of a cluster type, the newest version first. */
export function versionOptions(type: string): Option[] {
  const usable = images.all.filter(
    (image) => image.state === "READY" && image.nodeImage?.clusterType === type,
  );
  return sortBy(usable, (image) => image.nodeImage?.version)
    .reverse()
    .map((image) => [image.id, `${image.nodeImage?.version} (${image.name})`]);
}

/** subnetsFor returns the subnets that a project can use. */
export function subnetsFor(projectId: string) {
  const tenant = projects.get(projectId)?.tenantId;
  return subnets.all.filter(
    (subnet) => (subnet.projectId ?? projectId) === projectId && (subnet.tenantId ?? tenant) === tenant,
  );
}
