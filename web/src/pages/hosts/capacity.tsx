import type { Host } from "../../api/store";
import { bytes, cpus } from "../../format";
import { sum } from "../../lists";
import { t } from "../../text";
import { Meter } from "../../ui/Meter";

const resources = [
  ["milliCpu", t.field.cpu, cpus],
  ["memory", t.field.memory, bytes],
  ["disk", t.field.disk, bytes],
] as const;

/** reservable returns how much of a resource VMs can reserve. Only CPUs are overcommitted. */
export function reservable(host: Host, key: (typeof resources)[number][0]): number {
  return (host.facts?.capacity[key] ?? 0) * (key === "milliCpu" ? (host.effectiveCpuOvercommit ?? 1) : 1);
}

/** HostMeters adds up what hosts use now, and what their VMs have reserved beyond that. */
export function HostMeters({ of }: { of: Host[] }) {
  return (
    <>
      {resources.map(([key, label, format]) => {
        const used = sum(of, (host) => host.live.load?.[key] ?? 0);
        const reserved = sum(of, (host) => host.live.reserved?.[key] ?? 0);
        const physical = sum(of, (host) => host.facts?.capacity[key] ?? 0);
        const limit = sum(of, (host) => reservable(host, key));
        return (
          <Meter
            key={key}
            label={label}
            format={format}
            limit={limit}
            used={used}
            extra={Math.max(reserved - used, 0)}
            figure={t.host.reserved(t.outOf(format(reserved), format(limit)))}
            caption={t.host.inUse(
              limit === physical ? format(used) : t.outOf(format(used), format(physical)),
            )}
          />
        );
      })}
    </>
  );
}
