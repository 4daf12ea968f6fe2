// What a host with fixed sizes, a quota or missing capabilities can do.

import type { Schema } from "../../api/client";
import type { Host } from "../../api/store";
import { bytes } from "../../format";
import { devicesOf } from "../../parts/fields";
import { limitTexts as t } from "../../texts/limits";
import type { Fact } from "../../ui/Page";

function sizeText({ name, resources, count, devices }: Schema["MachineSize"]) {
  const parts = [bytes(resources.memory), ...devicesOf({ devices })];
  return t.size(name, resources.milliCpu / 1000, parts.join(", "), count);
}

export function limitFacts({ facts }: Host): Fact[] {
  return [
    [t.sizes, facts?.sizes?.map((size) => <div>{sizeText(size)}</div>)],
    [t.devices, facts?.devices?.map(({ id, name = "", count }) => <div>{`${count} × ${id} ${name}`}</div>)],
    [t.quota, facts?.capacityIsQuota && t.quotaOf(facts.maxVms)],
    [t.addresses, facts?.assignsAddresses && t.assigned],
    [t.unsupported, facts?.unsupported?.map((name) => t.capabilities[name]).join(", ")],
  ];
}
