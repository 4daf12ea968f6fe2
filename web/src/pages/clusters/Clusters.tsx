import { Boxes } from "lucide-preact";
import { useRef } from "preact/hooks";
import { api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { has, kindOf, roleIn } from "../../api/kinds";
import { clusters, images, nodesOf, subnets, vms, volumesOf, type Cluster, type VM } from "../../api/store";
import { bytes, GiB, term } from "../../format";
import { commonFacts, hostColumn, nameColumn, optional, secondary, stateColumn } from "../../parts/columns";
import { Conditions } from "../../parts/Conditions";
import { SettingFacts } from "../../parts/kinds";
import { linkTo, projectLink } from "../../parts/links";
import { Missing } from "../../parts/missing";
import { Progress, useTasks } from "../../parts/Progress";
import { detail, ListPage, section, type Section } from "../../parts/section";
import { RowMenu } from "../../parts/selection";
import { clusterState, isOpen, vmState } from "../../parts/states";
import { addressColumn, clusterColumns, DiskTable, software } from "../../parts/tables";
import { Usage } from "../../parts/Usage";
import { Webhooks } from "../../parts/Webhooks";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { Copyable } from "../../ui/Copy";
import { lazy } from "../../ui/lazy";
import { Notice, ProblemNotice } from "../../ui/Notice";
import { Card, Facts, Loading, Page, Split, Tabs } from "../../ui/Page";
import { Table, type Column } from "../../ui/Table";
import { useAsync, useTick } from "../../ui/useAsync";
import { ClusterBackups, supportsBackups } from "../Backups";
import { Keys, Logins } from "../later";
import { clusterActions, deleteClusterAction, resumeAction } from "./actions";
import { AddOns, addOnsOf } from "./AddOns";
import { optionFacts } from "./options";
import { Connect } from "./Connect";
import { createClusterAction } from "./Create";
import { poolsOf } from "./groups";
import { ClusterHistory } from "./History";
import { KindActions } from "./KindActions";
import { nodeActions, nodeViews, supportBundleAction } from "./nodes";
import { Pools } from "./Pools";

const Workloads = lazy(() => import("./Workloads"));

export const clusterSection: Section<Schema["Cluster"]> = section({
  ...t.cluster,
  icon: Boxes,
  collection: clusters,
  create: createClusterAction,
  Hint: Missing,
  List: () => <ListPage of={clusterSection} columns={clusterColumns} actionsOf={clusterActions} />,
  Detail: detail(clusters, ClusterPage, (cluster) => api.GET("/v1/clusters/{id}", on(cluster))),
});

function ClusterPage({ of: cluster }: { of: Cluster }) {
  const volumes = volumesOf(cluster.id);
  const kind = kindOf(cluster);
  const hasAddOns = has("addOns", kind) && addOnsOf(cluster.imageId).length > 0;
  return (
    <Page
      title={cluster.name}
      parent={clusterSection}
      state={clusterState(cluster)}
      actions={clusterActions(cluster)}
    >
      <Tabs
        overview={<Summary cluster={cluster} />}
        workloads={
          has("workloads", kind) &&
          Boolean(cluster.endpoint) &&
          can("connect", cluster) && <Workloads cluster={cluster} />
        }
        usage={<Usage noun="clusters" id={cluster.id} />}
        pools={poolsOf(cluster).length > 0 && <Pools cluster={cluster} />}
        addOns={hasAddOns && <AddOns cluster={cluster} />}
        volumes={volumes.length > 0 && <DiskTable rows={volumes} />}
        backups={supportsBackups(cluster) && <ClusterBackups cluster={cluster} />}
        logins={Boolean(kind?.loginRoles) && <Logins cluster={cluster} />}
        keys={Boolean(cluster.endpoint) && <Keys cluster={cluster} />}
        history={<ClusterHistory cluster={cluster} />}
        webhooks={can("grant", cluster) && <Webhooks scope={{ clusterId: cluster.id }} editable />}
      />
    </Page>
  );
}

function Summary({ cluster }: { cluster: Cluster }) {
  const components = images.get(cluster.imageId)?.nodeImage?.components;
  const kind = kindOf(cluster);
  const service = term(roleIn("service", kind)?.name ?? "");
  const readEndpoint = cluster.extendedProperties.read_endpoint;
  const side = (
    <>
      {cluster.endpoint && can("connect", cluster) && <Connect cluster={cluster} />}
      {cluster.operations && (
        <Facts
          title={t.cluster.inProgress}
          facts={cluster.operations.map((o) => [o.title, t.cluster.operation(o.detail, o.waitsFor)])}
        />
      )}
      <SettingFacts kind={kind} values={cluster.settings} />
      <Facts
        facts={[
          [t.field.project, projectLink(cluster.projectId)],
          [t.field.version, software(cluster)],
          [t.field.endpoint, cluster.endpoint && <Copyable text={cluster.endpoint} />],
          [t.readEndpoint, readEndpoint && <Copyable text={readEndpoint} />],
          [t.tabs.addOns, cluster.addOns?.map((addOn) => addOn.name).join(", ")],
          [t.field.image, linkTo(images, cluster.imageId)],
          [t.image.outdatedBy, linkTo(images, cluster.newerImage?.id)],
          [t.field.subnet, linkTo(subnets, cluster.subnetId)],
          [t.cluster.podNetwork, cluster.podCidr],
          [t.cluster.serviceNetwork, cluster.serviceCidr],
          [t.cluster.dataDisks, cluster.dataDiskGb ? bytes(cluster.dataDiskGb * GiB) : undefined],
          ...optionFacts(cluster),
          [t.cluster.serviceOf(service), linkTo(clusters, cluster.etcdClusterId)],
          [t.creator.fact, cluster.creator],
          ...commonFacts(cluster),
        ]}
      />
      {components && <Facts title={t.image.components} facts={Object.entries(components)} />}
    </>
  );
  return (
    <Split side={side}>
      <CurrentTask cluster={cluster} />
      <Health cluster={cluster} />
      <Card title={t.field.nodes} aside={<KindActions cluster={cluster} />}>
        <Table
          label={t.field.nodes}
          rows={nodesOf(cluster.id)}
          columns={nodeColumns}
          empty={vms.synced ? t.vm.empty : <Loading />}
        />
      </Card>
      <Actions actions={[supportBundleAction(cluster)]} />
    </Split>
  );
}

/** Health shows the conditions. The stream omits mere confirmations, so it fetches their times. */
function Health({ cluster }: { cluster: Cluster }) {
  const fetched = useAsync(() => api.GET("/v1/clusters/{id}", on(cluster)), [cluster.id, useTick(20_000)]);
  const conditions = cluster.conditions?.map((condition) => {
    const { observedTime = 0 } =
      fetched.value?.data?.conditions?.find((c) => c.type === condition.type) ?? {};
    return observedTime > (condition.observedTime ?? 0) ? { ...condition, observedTime } : condition;
  });
  const { status, problem, action } = cluster.health ?? {};
  return (
    <>
      {problem && cluster.state === "READY" && (
        <ProblemNotice tone={status === "DOWN" ? "bad" : "warn"} problem={{ message: problem, action }} />
      )}
      <Conditions of={{ conditions }} starting={cluster.state === "CREATING"} />
    </>
  );
}

const nodeColumns: Column<VM>[] = [
  nameColumn(vms),
  stateColumn(vmState),
  secondary(optional(t.field.role, (vm) => term(vm.duty ?? vm.role ?? ""))),
  hostColumn,
  addressColumn,
  {
    title: t.actions,
    layout: "tools",
    value: () => undefined,
    cell: (vm) => (
      <div class="actions">
        <RowMenu
          name={vm.name}
          actions={[...nodeViews(vm), ...nodeActions(vm)].filter((action) => action.when)}
        />
      </div>
    ),
  },
];

/** CurrentTask shows the task that runs or has failed. After that it shows the newest, so nothing jumps. */
export function CurrentTask({ cluster }: { cluster: Cluster }) {
  const all = useTasks(cluster.id);
  const running = cluster.taskId ?? all.find(isOpen)?.id;
  const watchedCluster = useRef<string>(undefined);
  if (running) watchedCluster.current = cluster.id;
  // The newest task may have started and ended between two updates of the page.
  const shown = running ?? (watchedCluster.current === cluster.id ? all[0]?.id : undefined);

  const failed = cluster.state.endsWith("_ERROR");
  const task = all.find(({ id, state }) => (failed ? state === "ERROR" : id === shown));
  const remedy =
    cluster.state === "FATAL_ERROR"
      ? deleteClusterAction(cluster)
      : { ...resumeAction(cluster), label: t.cluster.resumeHere };
  const withoutConsole = failed && nodesOf(cluster.id).some((vm) => !can("console", vm));
  const next = (
    <>
      {withoutConsole && <small>{t.cluster.ownersConsole}</small>}
      <Actions actions={[remedy]} />
    </>
  );
  if (task) return <Progress task={task}>{next}</Progress>;
  return cluster.errorReason ? (
    <Notice tone="bad" title={cluster.errorReason}>
      {next}
    </Notice>
  ) : null;
}
