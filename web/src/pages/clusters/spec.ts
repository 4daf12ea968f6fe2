// The request for a new cluster, as forms edit it.
import type { Schema } from "../../api/client";
import { roleIn, type Kind, type Role } from "../../api/kinds";
import { backups } from "../../api/store";
import { param, setParam } from "../../router";

export type Spec = Schema["ClusterCreateSpec"];

/** Choices are the fields that the user has set. */
export type Choices = Partial<Spec>;

export interface FieldsProps {
  kind: Kind;
  spec: Choices;
  /** The cluster with the server's defaults, from the last preview. */
  planned?: Schema["Cluster"];
  change: (fields: Choices) => void;
}

function inheritedCount(role: Role, { backupId }: Choices): number | undefined {
  const backup = backups.get(backupId);
  if (role.group === "controlPlane" && backup?.original) return backup.original.controlPlane.count;
  if (role.group === "service" && backup?.original) return backup.original.etcd?.count;
  return backup?.roleCounts?.[role.name];
}

/** countOf returns the number of nodes that a request gives a role. */
export function countOf(role: Role, spec: Choices): number {
  const named = spec.roleCounts?.[role.name] ?? inheritedCount(role, spec) ?? role.defaultCount;
  if (role.group === "controlPlane") return spec.controlPlaneCount ?? named;
  return role.group === "workers" ? (spec.workerCount ?? named) : named;
}

/** withCount returns the change that gives a role a number of nodes. */
export function withCount(role: Role, count: number, spec: Choices): Choices {
  if (role.group === "controlPlane") return { controlPlaneCount: count };
  if (role.group === "workers") return { workerCount: count };
  return { roleCounts: { ...spec.roleCounts, [role.name]: count } };
}

/** suggestedWorkers adds a second worker to a single one, so that a drain has somewhere to move the work. */
export function suggestedWorkers(kind: Kind): number | undefined {
  const role = roleIn("workers", kind);
  return role?.defaultCount === 1 && !role.counts ? 2 : role?.defaultCount;
}

/** withType returns the change to another type, which drops the choices that depend on the type. */
export const withType = (type: string): Choices => ({
  type,
  imageId: undefined,
  controlPlaneCount: undefined,
  workerCount: undefined,
  workerVmFlavor: undefined,
  roleCounts: undefined,
  settings: undefined,
  dataDiskGb: undefined,
  podCidr: undefined,
  serviceCidr: undefined,
  converged: undefined,
  addOns: undefined,
});

/** choicesInAddress reads what saveInAddress has written, so that the back button restores the form. */
export function choicesInAddress(): Choices {
  const text = (name: keyof Spec) => param(name) || undefined;
  const number = (name: keyof Spec) => (text(name) ? Number(text(name)) : undefined);
  const flag = (name: keyof Spec) => (text(name) ? text(name) === "true" : undefined);
  function dictionary<T>(name: keyof Spec, parse: (value: string) => T) {
    const pairs = [...new URLSearchParams(param(name))].map(([key, value]) => [key, parse(value)] as const);
    return pairs.length > 0 ? Object.fromEntries(pairs) : undefined;
  }
  return {
    name: text("name"),
    type: text("type"),
    imageId: text("imageId"),
    controlPlaneCount: number("controlPlaneCount"),
    workerCount: number("workerCount"),
    roleCounts: dictionary("roleCounts", Number),
    settings: dictionary("settings", String),
    workerVmFlavor: text("workerVmFlavor"),
    masterVmFlavor: text("masterVmFlavor"),
    diskSizeGb: number("diskSizeGb"),
    dataDiskGb: number("dataDiskGb"),
    vmNetworkId: text("vmNetworkId"),
    allowedSources: text("allowedSources"),
    podCidr: text("podCidr"),
    serviceCidr: text("serviceCidr"),
    converged: flag("converged"),
    deletionProtection: flag("deletionProtection"),
    antiAffinity: (["strict", "preferred"] as const).find((mode) => mode === text("antiAffinity")),
    addOns: text("addOns")
      ?.split(",")
      .filter((name) => name !== "none"),
    backupId: param("backup") || undefined,
    restoreTime: param("time") || undefined,
  };
}

export function saveInAddress(fields: Choices) {
  for (const [name, value = ""] of Object.entries(fields)) setParam(name, encode(value));
}

function encode(value: NonNullable<Spec[keyof Spec]>): string {
  if (Array.isArray(value)) return value.join(",") || "none";
  if (typeof value !== "object") return String(value);
  return new URLSearchParams(Object.entries(value).map(([key, item]) => [key, String(item)])).toString();
}
