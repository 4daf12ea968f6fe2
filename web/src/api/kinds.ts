// The descriptions of cluster types. The page knows no type by name, and follows these instead.
import { computed, signal } from "@preact/signals";
import { sortBy } from "../lists";
import { answer, api, on, problemOf, type Problem, type Schema } from "./client";
import type { Cluster } from "./store";
import { session } from "./stream";

export type Kind = Schema["ClusterKind"];
export type Role = Schema["NodeRole"];
export type Setting = Schema["ClusterSetting"];
type Feature = NonNullable<Kind["features"]>[number];

export const has = (feature: Feature, kind?: Kind) => kind?.features?.includes(feature) ?? false;

export const roleIn = (group: Role["group"], kind?: Kind) => kind?.roles.find((role) => role.group === group);

/**
 * allowedCounts returns the numbers of nodes that a role can have, if they are limited. A control plane
 * that runs a shared service itself, for lack of service nodes, also has that service's limits.
 */
export function allowedCounts(role: Role, kind: Kind, hasServiceNodes: boolean): number[] | undefined {
  const runsService = role.group === "controlPlane" && has("sharedService", kind) && !hasServiceNodes;
  const limits = runsService ? roleIn("service", kind)?.counts : undefined;
  return role.counts?.filter((count) => limits?.includes(count) ?? true);
}

const retryDelay = 3000;

/** cache returns a function that loads the value of a key once, and again after a failure. */
function cache<T>() {
  const results = signal(new Map<string, { value?: T; problem?: Problem }>());
  const requested = new Set<string>();
  function publish(key: string, result: { value?: T; problem?: Problem }) {
    results.value = new Map(results.peek()).set(key, result);
  }
  function fail(key: string, problem: Problem) {
    publish(key, { problem });
    setTimeout(() => {
      requested.delete(key);
      publish(key, { problem }); // Components that still need the value ask again.
    }, retryDelay);
  }
  return (key: string, load: () => Promise<T>) => {
    if (!requested.has(key)) {
      requested.add(key);
      load().then(
        (value) => publish(key, { value }),
        (error) => fail(key, problemOf(error)),
      );
    }
    return results.value.get(key) ?? {};
  };
}

// A description belongs to an image, and images never change.
const byEnabledImages = cache<Kind[]>();
const byImage = cache<Kind>();

async function listKinds() {
  const { items } = await answer(api.GET("/v1/cluster-types"));
  return sortBy(items, (kind) => kind.type);
}

let lastEnabled: Kind[] | undefined;

/** enabledKinds are the types that users can create. A change keeps the old list until the new one arrives. */
export const enabledKinds = computed(() => {
  const key = JSON.stringify(session.value?.clusterTypes);
  const { value = lastEnabled, problem } = byEnabledImages(key, listKinds);
  lastEnabled = value;
  return { value, problem };
});

export const enabledKind = (type: string) => enabledKinds.value.value?.find((kind) => kind.type === type);

/** kindOf describes a cluster's type as its own image defines it. The enabled image stands in while that loads. */
export function kindOf(cluster: Cluster): Kind | undefined {
  const load = () => answer(api.GET("/v1/clusters/{id}/type", on(cluster)));
  return byImage(cluster.imageId, load).value ?? enabledKind(cluster.type);
}
