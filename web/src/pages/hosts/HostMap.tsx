import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { hosts, projectName, tenantOf, tenants, vms, vmsOn, type Host, type Tenant } from "../../api/store";
import { number, term } from "../../format";
import { groupBy, search, sortBy } from "../../lists";
import { linkTo } from "../../parts/links";
import { drainOf, hostState, vmState } from "../../parts/states";
import { param } from "../../router";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { MeterLegend } from "../../ui/Meter";
import { Empty } from "../../ui/Page";
import { Status, toneOf } from "../../ui/Status";
import { FilterInput } from "../../ui/Table";
import { drainActions, DrainBlockers } from "./actions";
import { HostMeters } from "./capacity";
import { zoneOf } from "./zone";

const maxMachines = 36; // squares on one host's tile
const seriesColors = 8; // see style.css

function colorOf(tenant?: Tenant) {
  return {
    "--series": tenant ? `var(--series-${tenants.all.indexOf(tenant) % seriesColors})` : "var(--muted)",
  };
}

function searchText(host: Host): string {
  const owners = new Set([tenants.get(host.tenantId), ...vmsOn(host.id).map((vm) => tenantOf(vm.projectId))]);
  return [host.name, zoneOf(host), term(hostState(host)), ...[...owners].map((tenant) => tenant?.name)].join(
    " ",
  );
}

/** HostMap shows the hosts of each zone, with a square for each VM in the color of its tenant. */
export function HostMap() {
  const found = search(hosts.all, param("q"), searchText);
  return (
    <>
      <div class="toolbar">
        <FilterInput />
        <MeterLegend extra={t.quota.reserved} />
      </div>
      {found.length === 0 && <Empty title={t.noMatch(param("q"))} />}
      {[...groupBy(sortBy(found, zoneOf), zoneOf)].map(([zone, members]) => (
        <section key={zone} class="stack">
          <h2>{zone}</h2>
          <div class="tiles">
            {members.map((host) => (
              <Tile key={host.id} host={host} />
            ))}
          </div>
        </section>
      ))}
    </>
  );
}

/** Tile renders its contents only near the screen, because there can be hundreds of hosts. */
function Tile({ host }: { host: Host }) {
  const element = useRef<HTMLElement>(null);
  const [seen, setSeen] = useState(false);
  useLayoutEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => entries.some((entry) => entry.isIntersecting) && setSeen(true),
      { rootMargin: "50%" },
    );
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  return (
    <article ref={element} class="card host" aria-label={host.name}>
      <header>
        <h3>{linkTo(hosts, host.id)}</h3>
        <Status state={hostState(host)} />
      </header>
      {seen && (
        <>
          <HostMeters of={[host]} />
          <Machines host={host} />
        </>
      )}
    </article>
  );
}

function Machines({ host }: { host: Host }) {
  const all = vmsOn(host.id);
  const byTenant = sortBy([...groupBy(all, (vm) => tenantOf(vm.projectId))], ([tenant]) => tenant?.name);
  return (
    <>
      <div class="machines">
        {byTenant
          .flatMap(([, owned]) => owned)
          .slice(0, maxMachines)
          .map((vm) => (
            // The host's page lists the same links, so they need not be stops of the Tab key here.
            <a
              key={vm.id}
              href={vms.href(vm.id)}
              tabIndex={-1}
              title={`${vm.name} · ${projectName(vm.projectId)} · ${term(vmState(vm))}`}
              data-tone={toneOf(vmState(vm))}
              style={colorOf(tenantOf(vm.projectId))}
            />
          ))}
        {all.length > maxMachines && <small>+{number(all.length - maxMachines)}</small>}
        {all.length === 0 && vms.synced && <small>{t.vm.empty}</small>}
      </div>
      <DrainBlockers host={host} />
      <small>{drainOf(host)?.steps[0]?.progress}</small>
      <div class="toolbar">
        <ul class="legend">
          {byTenant.map(([tenant, owned]) => (
            <li key={tenant?.id}>
              <i style={colorOf(tenant)} />
              {tenant?.name ?? t.warmPool.title} {number(owned.length)}
            </li>
          ))}
        </ul>
        <Actions actions={drainActions(host).map((action) => ({ ...action, variant: "quiet" }))} />
      </div>
    </>
  );
}
