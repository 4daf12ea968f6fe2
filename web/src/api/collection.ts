import { computed, signal } from "@preact/signals";
import { groupBy, sortBy } from "../lists";
import type { Schema } from "./client";

export interface Stored {
  id: string;
  name?: string;
}

/** Live is an object together with what the event stream adds to it, such as permissions. */
export type Live<T = Stored> = T & { name: string; live: Omit<Schema["Item"], "object"> };

export type Permission = Schema["Item"]["can"][number];

export const can = (permission: Permission, object?: Live) => object?.live.can.includes(permission) ?? false;

/**
 * A Collection mirrors all objects of one noun that the user may see. A component that reads it
 * renders again when it changes.
 */
export class Collection<T extends Stored = Stored> {
  private readonly published = signal({
    all: [] as Live<T>[],
    byId: new Map<string, Live<T>>(),
    synced: false,
  });
  private pending = new Map<string, Live<T>>();
  private complete = false;

  constructor(
    /** The noun's name in the API. */
    readonly kind: string,
    /** The address of the noun's pages. */
    readonly path: string,
    private readonly naming: { nameOf?(object: T): string } = {},
  ) {}

  /** The objects, sorted by name. */
  get all() {
    return this.published.value.all;
  }

  /** Whether the first snapshot has arrived in full. */
  get synced() {
    return this.published.value.synced;
  }

  get(id = "") {
    return this.published.value.byId.get(id);
  }

  href(id: string) {
    return `${this.path}/${encodeURIComponent(id)}`;
  }

  /** index returns a function that finds objects by a key in constant time. */
  index(keyOf: (object: T) => string | undefined) {
    const groups = computed(() => groupBy(this.all, keyOf));
    return (key: string) => groups.value.get(key) ?? [];
  }

  /** toLive gives an object the form that pages use. By default, it has no permissions. */
  toLive(object: T, live: Live["live"] = { can: [] }): Live<T> {
    return { ...object, name: this.naming.nameOf?.(object) ?? object.name ?? object.id, live };
  }

  /** apply records changes. Components see them after the next call of publish. */
  apply(changes: Schema["Changes"]) {
    if (changes.reset) {
      this.pending.clear();
      this.complete = false;
    }
    for (const { object, ...live } of changes.put ?? []) {
      const stored = object as Stored as T;
      this.pending.set(stored.id, this.toLive(stored, live));
    }
    for (const id of changes.delete ?? []) this.pending.delete(id);
    if (changes.synced) this.complete = true;
  }

  publish() {
    // After a reconnect, the old objects stay on the screen until the new snapshot is complete.
    if (this.synced && !this.complete) return;
    const all = sortBy([...this.pending.values()], (object) => object.name);
    // Keeping the order makes the next sort take linear time.
    this.pending = new Map(all.map((object) => [object.id, object]));
    this.published.value = { all, byId: new Map(this.pending), synced: this.complete };
  }
}
