// The command lines that do the same as the page.
import type { Schema } from "../../api/client";
import { projects, tenantOf } from "../../api/store";
import { shellWord } from "../../format";

function flags(values: Record<string, string | number | undefined>): string[] {
  return Object.entries(values)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `--${name} ${shellWord(String(value))}`);
}

export function scopeFlags(projectId: string): string {
  return flags({ tenant: tenantOf(projectId)?.name, project: projects.get(projectId)?.name }).join(" ");
}

/** pairs repeats a flag for each NAME=VALUE. */
function pairs(flag: string, values: Record<string, string | number> = {}): string[] {
  return Object.entries(values).flatMap(([name, value]) => flags({ [flag]: `${name}=${value}` }));
}

export function createCommand(projectId: string, spec: Schema["ClusterCreateSpec"]): string {
  const options = [
    ...flags({
      name: spec.name,
      type: spec.type,
      "control-plane": spec.controlPlaneCount,
      "worker-count": spec.workerCount,
    }),
    ...pairs("role", spec.roleCounts),
    ...pairs("set", spec.settings),
    ...flags({
      "image-id": spec.imageId,
      "master-vm-flavor": spec.masterVmFlavor,
      "worker-vm-flavor": spec.workerVmFlavor,
      "disk-size": spec.diskSizeGb,
      "data-disk-size": spec.dataDiskGb,
      "subnet-id": spec.vmNetworkId,
      "allowed-sources": spec.allowedSources,
      "pod-cidr": spec.podCidr,
      "service-cidr": spec.serviceCidr,
      "anti-affinity": spec.antiAffinity,
      "add-on": spec.addOns && (spec.addOns.join(",") || "none"),
      "from-backup": spec.backupId,
      time: spec.restoreTime,
    }),
    ...(spec.converged === undefined ? [] : [`--converged=${spec.converged}`]),
    ...(spec.deletionProtection ? ["--deletion-protection"] : []),
    ...(spec.backupId && !spec.deletionProtection ? ["--deletion-protection=false"] : []),
  ];
  return ["pleiad cluster create", scopeFlags(projectId), ...options].join(" \\\n  ");
}
