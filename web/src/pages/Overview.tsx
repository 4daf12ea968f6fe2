import { Folder, LayoutGrid } from "lucide-preact";
import { clusters, disks, hosts, projectName, projects, replicas, tasks, vms } from "../api/store";
import { canOnSystem } from "../api/stream";
import { number, term } from "../format";
import { sortBy } from "../lists";
import { linkTo } from "../parts/links";
import { isSettingUp, Missing } from "../parts/missing";
import { Activity, newestFirst } from "../parts/Progress";
import { QuotaMeters } from "../parts/Quota";
import { Nothing, type Section } from "../parts/section";
import { clusterState, hostState, vmState } from "../parts/states";
import { clusterColumns } from "../parts/tables";
import { t } from "../text";
import { MeterLegend } from "../ui/Meter";
import { Card, Empty, Loading, Page, Split } from "../ui/Page";
import { toneOf } from "../ui/Status";
import { Table } from "../ui/Table";
import { clusterSection } from "./clusters/Clusters";
import { createClusterAction } from "./clusters/Create";
import { diskSection } from "./Disks";
import { HostMeters } from "./hosts/capacity";
import { hostSection } from "./hosts/Hosts";
import { replicaSection } from "./Replicas";
import { SetupCard } from "./setup/Setup";
import { fullness } from "./tenancy/Projects";
import { vmSection } from "./vms/VMs";

export const overview = { path: "/", title: t.overview.title, icon: LayoutGrid };

const maxClusters = 7;
const maxProjects = 4;

export function Overview() {
  const staff = canOnSystem("view");
  if (!hosts.synced) return <Loading />;
  if (!staff && projects.all.length === 0) {
    return (
      <Page title={overview.title}>
        <Empty icon={Folder} title={t.overview.noRole}>
          {t.overview.askForRole}
        </Empty>
      </Page>
    );
  }
  const side = (
    <>
      {staff && hosts.all.length > 0 && (
        <Card title={t.host.capacity}>
          <HostMeters of={hosts.all} />
          <MeterLegend extra={t.quota.reserved} />
        </Card>
      )}
      <Activity list={newestFirst(tasks.all)} />
    </>
  );
  return (
    <Page title={overview.title} actions={[{ ...createClusterAction(), variant: "primary" }]}>
      <div class="stats">
        <Stat of={clusterSection} states={clusters.all.map(clusterState)} />
        <Stat of={vmSection} states={vms.all.map(vmState)} />
        <Stat of={diskSection} states={disks.all.map((disk) => disk.state)} />
        {staff && <Stat of={hostSection} states={hosts.all.map(hostState)} />}
        {staff && <Stat of={replicaSection} states={replicas.all.map((replica) => replica.state)} />}
      </div>
      <Split side={side}>
        {isSettingUp() ? <SetupCard /> : <TopClusters />}
        <Quotas />
      </Split>
    </Page>
  );
}

const urgency = (state: string) => ["bad", "warn", "busy", "good", "idle"].indexOf(toneOf(state));

/** Stat counts the objects of a section, and names the state that needs attention most. */
function Stat({ of, states }: { of: Section; states: string[] }) {
  const [worst] = sortBy([...new Set(states)], urgency);
  // Nodes are Ready where other VMs are Running, and both mean that all is well.
  const alike = states.filter(
    (state) => state === worst || [state, worst].every((s) => toneOf(s ?? "") === "good"),
  );
  return (
    <a class="card" href={of.path}>
      <span class="muted">{of.title}</span>
      <strong>{of.collection.synced ? number(states.length) : "…"}</strong>
      <small class="status" data-tone={toneOf(worst ?? "")}>
        {worst ? `${number(alike.length)} ${term(worst).toLowerCase()}` : of.collection.synced && t.none}
      </small>
    </a>
  );
}

function TopClusters() {
  const newest = sortBy(
    clusters.all.filter((cluster) => !cluster.warm),
    (cluster) => -(cluster.createdTime ?? 0),
  );
  const rows = sortBy(newest, (cluster) => urgency(clusterState(cluster))).slice(0, maxClusters);
  return (
    <Card title={t.cluster.title} aside={<a href={clusters.path}>{t.overview.allClusters}</a>}>
      <Table
        label={t.cluster.title}
        rows={rows}
        columns={clusterColumns.slice(0, 4)}
        empty={
          <Nothing in={clusterSection}>
            <Missing />
          </Nothing>
        }
      />
    </Card>
  );
}

function Quotas() {
  const limited = projects.all.filter((project) => project.live.quota?.length);
  return (
    <>
      {sortBy(limited, (project) => -fullness(project))
        .slice(0, maxProjects)
        .map(({ id, live }) => (
          <Card
            key={id}
            title={linkTo(projects, id, t.quota.of(projectName(id)))}
            aside={<MeterLegend extra={t.quota.reserved} />}
          >
            <QuotaMeters quota={live.quota} />
          </Card>
        ))}
      {limited.length > maxProjects && (
        <a class="button" href={projects.path}>
          {t.overview.allProjects}
        </a>
      )}
    </>
  );
}
