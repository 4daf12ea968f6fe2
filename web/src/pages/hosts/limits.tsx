// What a host with fixed sizes, a quota or missing capabilities can do.

import type { Schema } from "../../api/client";
import type { Host } from "../../api/store";
import { bytes } from "../../format";
import { limitTexts as t } from "../../texts/limits";
import type { Fact } from "../../ui/Page";

function sizeText({ name, resources, count }: Schema["MachineSize"]) {
  return t.size(name, resources.milliCpu / 1000, bytes(resources.memory), count);
}

export function limitFacts({ facts }: Host): Fact[] {
  return [
    [t.sizes, facts?.sizes?.map((size) => <div>{sizeText(size)}</div>)],
    [t.quota, facts?.capacityIsQuota && t.quotaOf(facts.maxVms)],
    [t.addresses, facts?.assignsAddresses && t.assigned],
    [t.unsupported, facts?.unsupported?.map((name) => t.capabilities[name]).join(", ")],
  ];
}
