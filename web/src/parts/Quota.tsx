import type { Schema } from "../api/client";
import { amount, resourceName } from "../format";
import { sortBy, sum } from "../lists";
import { t } from "../text";
import { Meter } from "../ui/Meter";

export type QuotaLine = Schema["QuotaLineItem"];

export function costOf(cost: QuotaLine[], key: string) {
  const line = cost.find((line) => line.key === key);
  return line && amount(line.value, line.unit);
}

/** fullCost adds a flavor's devices to its cost, unless that has their keys. */
export function fullCost({ cost, devices = {} }: Pick<Schema["Flavor"], "cost" | "devices">): QuotaLine[] {
  const counts = Object.entries(devices).map(([id, n]) => [`vm.device.${id.replace(":", "-")}`, n] as const);
  return [...counts, ["vm.device", sum(counts, ([, n]) => n)] as const]
    .filter(([key, value]) => value && !costOf(cost, key))
    .map(([key, value]): QuotaLine => ({ key, value, unit: "COUNT" }))
    .concat(cost);
}

/** inUsualOrder puts the well-known resources first. */
export function inUsualOrder<T extends { key: string }>(lines: T[]): T[] {
  const known = Object.keys(t.quota.resources);
  return sortBy(lines, ({ key }) => (known.includes(key) ? known.indexOf(key) : known.length));
}

/** QuotaMeters has a bar for each limit. In a preview, the bars highlight the requested part. */
export function QuotaMeters({ quota = [] }: { quota?: Schema["QuotaUse"][] }) {
  return (
    <div class="columns">
      {inUsualOrder(quota).map(({ key, unit, limit, used, reserved, free, requested }) => {
        const format = (value: number) => amount(value, unit);
        const common = { label: resourceName(key), limit, format };
        if (!requested) {
          return (
            <Meter
              key={key}
              {...common}
              used={used}
              extra={reserved}
              caption={t.quota.parts(format(used), format(reserved), format(free))}
            />
          );
        }
        const describe = requested > free ? t.quota.exceeds : t.quota.fits;
        return (
          <Meter
            key={key}
            {...common}
            used={used + reserved}
            extra={requested}
            caption={describe(format(requested), format(Math.abs(free - requested)))}
          />
        );
      })}
    </div>
  );
}
