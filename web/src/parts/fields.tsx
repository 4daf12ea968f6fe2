// Fields and choices that several forms share.
import type { ComponentProps } from "preact";
import { can, type Live } from "../api/collection";
import { flavors, images, projectName, projects, type Flavor } from "../api/store";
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
}

/** NumberInput selects its text on focus, so that typing replaces the number. */
export function NumberInput({ initial, min = 0, max, ...rest }: NumberProps) {
  return (
    <Input
      type="number"
      required
      min={min}
      max={max}
      rule={t.numberRule(rest.step !== "any", min, max)}
      defaultValue={initial?.toString()}
      onFocus={(event) => event.currentTarget.select()}
      {...rest}
    />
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

export function sizeOf({ cost }: Pick<Flavor, "cost">): string {
  const [cpus, memory] = [costOf(cost, "vm.cpu"), costOf(cost, "vm.memory")];
  return cpus && memory ? t.flavor.size(cpus, memory) : "";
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
