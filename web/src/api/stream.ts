// The event stream: a snapshot of everything that the user may see, followed by its changes.
import { batch, signal } from "@preact/signals";
import { api, type Schema } from "./client";
import type { Collection } from "./collection";
import { collections, vms } from "./store";

export const connection = signal<"connecting" | "live" | "lost" | "signedOut">("connecting");
export const session = signal<Schema["Session"] | undefined>(undefined);

/** measurements increases whenever the server may have new usage figures. */
export const measurements = signal(0);

export const canOnSystem = (permission: Schema["Session"]["can"][number]) =>
  session.value?.can.includes(permission) ?? false;

const silenceLimit = 25_000; // the server sends a ping every 10 seconds
const longestRetry = 5000;
const publishInterval = 100;

let source: EventSource | undefined;
let timer: number | undefined; // detects silence while connected, and retries otherwise
let failures = 0;
let lastEventId = ""; // lets the server skip the nouns that have not changed during a reconnect

// The VMs are most of a large snapshot. Unless the first page lists them, they wait until it is shown.
let deferVMs = location.pathname !== vms.path;

export function connect() {
  source?.close();
  const kinds = [...collections.keys()].filter((kind) => !deferVMs || kind !== vms.kind).join();
  source = new EventSource(`/v1/events?${new URLSearchParams({ kinds, lastEventId })}`);
  source.onerror = reconnect;
  schedule(reconnect, silenceLimit);

  listen("objects", apply);
  listen("usage", () => measurements.value++);
  listen("ping", () => {
    failures = 0;
    if (deferVMs) requestVMs();
  });
  listen("session", (current: Schema["Session"]) => {
    session.value = current;
    connection.value = "live";
    measurements.value++;
  });
}

/** requestVMs connects again after the next paint. The server then sends only the VMs. */
function requestVMs() {
  deferVMs = false;
  publish();
  requestAnimationFrame(() => setTimeout(connect));
}

/** withNewSession keeps the page open while replace ends the session and starts another. */
export async function withNewSession(replace: () => Promise<unknown>) {
  source?.close();
  clearTimeout(timer);
  await replace().finally(connect);
}

export async function signOut() {
  await api.DELETE("/v1/session");
  source?.close();
  location.assign("/");
}

function listen<T>(name: string, handle: (data: T) => void) {
  source?.addEventListener(name, (event) => {
    schedule(reconnect, silenceLimit);
    handle(JSON.parse(event.data));
    lastEventId = event.lastEventId;
  });
}

function schedule(next: () => void, delay: number) {
  clearTimeout(timer);
  timer = window.setTimeout(next, delay);
}

async function reconnect() {
  source?.close();
  clearTimeout(timer);
  // An EventSource does not reveal why it failed.
  const probe = await fetch("/v1/session", { signal: AbortSignal.timeout(longestRetry) }).catch(
    () => undefined,
  );
  if (probe?.status !== 401) {
    // A stream that ends while the server still answers is not worth a warning the first time.
    if (!probe?.ok || failures > 0) connection.value = "lost";
    schedule(connect, Math.min(500 * 2 ** failures++, longestRetry) * (0.5 + Math.random() / 2));
  } else if (session.value) {
    location.reload(); // The next user must not find this one's objects in memory.
  } else {
    connection.value = "signedOut";
  }
}

const changed = new Set<Collection>();
let lastPublished = 0;

/** apply shows a single change at once, and a burst of changes ten times a second. */
function apply(changes: Schema["Changes"]) {
  const collection = collections.get(changes.kind);
  if (!collection) return;
  collection.apply(changes);
  if (changed.size === 0) setTimeout(publish, lastPublished + publishInterval - performance.now());
  changed.add(collection);
}

function publish() {
  batch(() => changed.forEach((collection) => collection.publish()));
  changed.clear();
  lastPublished = performance.now();
}
