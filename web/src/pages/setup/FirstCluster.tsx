// The last step of the setup: create a cluster, watch it come up, and connect to it.
import { useState } from "preact/hooks";
import { api, on } from "../../api/client";
import { can } from "../../api/collection";
import { clusters, projects, type Cluster } from "../../api/store";
import { canOnSystem, session } from "../../api/stream";
import { term } from "../../format";
import { sortBy } from "../../lists";
import { NameInput, NumberInput, projectOptions } from "../../parts/fields";
import { firstCluster } from "../../parts/missing";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { Segments, Select, type Values } from "../../ui/Form";
import { InlineForm } from "../../ui/InlineForm";
import { Notice } from "../../ui/Notice";
import { Card } from "../../ui/Page";
import { useAsync } from "../../ui/useAsync";
import { CurrentTask } from "../clusters/Clusters";
import { Connect, kubeconfigAction } from "../clusters/Connect";
import { Verdict } from "../clusters/Create";
import { previewCluster } from "../clusters/preview";

const text = t.setup;

export function FirstCluster() {
  const cluster = firstCluster();
  if (cluster) return <Outcome cluster={cluster} />;
  const [project] = projectOptions();
  const types = sortBy(session.value?.clusterTypes.map(({ type }) => type) ?? [], (type) => type);
  return (
    <Card title={text.titles.cluster}>
      {project ? (
        <ClusterForm initialProject={project[0]} types={types} />
      ) : (
        <p>{t.createCluster.noProject}</p>
      )}
    </Card>
  );
}

function ClusterForm({ initialProject, types }: { initialProject: string; types: string[] }) {
  const [id, setProject] = useState(initialProject);
  const [chosenType, setType] = useState<string>();
  const [workerCount, setWorkerCount] = useState(1);
  const type = chosenType ?? types[0] ?? "";
  const request = (name: string) => ({
    ...on({ id }),
    body: { name, type, workerCount, controlPlaneCount: 1 },
  });
  const preview = useAsync(
    () => previewCluster(id, request("first").body),
    [type, workerCount, projects.get(id)],
    120,
  );
  const send = (values: Values) => api.POST("/v1/projects/{id}/clusters", request(values("name")));
  return (
    <InlineForm verb={t.createCluster.title} send={send}>
      {types.length > 1 && (
        <Segments
          label={t.field.type}
          options={types.map((name) => [name, term(name)])}
          value={type}
          onValue={setType}
        />
      )}
      <div class="columns">
        <NameInput defaultValue="first" />
        {projectOptions().length > 1 && (
          <Select label={t.field.project} options={projectOptions()} value={id} onValue={setProject} />
        )}
        <NumberInput
          label={t.cluster.workers}
          initial={1}
          max={1000}
          hint={t.createCluster.workersHint}
          onValue={(n) => setWorkerCount(Number(n))}
        />
      </div>
      <p class="muted">
        <a href={`${clusters.path}/new?project=${id}`}>{text.allOptions}</a>
      </p>
      <Verdict {...preview} />
    </InlineForm>
  );
}

function Outcome({ cluster }: { cluster: Cluster }) {
  const open = (
    <a class="button" href={clusters.href(cluster.id)}>
      {text.openCluster}
    </a>
  );
  if (cluster.state !== "READY")
    return (
      <>
        <CurrentTask cluster={cluster} />
        <div class="actions">{open}</div>
      </>
    );
  return (
    <>
      <div role="status">
        <Notice tone="good" title={text.ready(cluster.name)}>
          <div class="actions">
            <Actions actions={[kubeconfigAction(cluster)]} />
            {open}
          </div>
        </Notice>
      </div>
      {can("connect", cluster) && <Connect cluster={cluster} />}
      <Card title={text.next}>
        {canOnSystem("administer") && (
          <p>
            <a href="/users">{text.nextUsers}</a>
          </p>
        )}
        <p>
          <a href="/hosts/new">{text.nextHosts}</a>
        </p>
      </Card>
    </>
  );
}
