// The last step of the setup: create a cluster, watch it come up, and connect to it.
import { useState } from "preact/hooks";
import { api, on } from "../../api/client";
import { can } from "../../api/collection";
import { enabledKinds, type Kind } from "../../api/kinds";
import { clusters, hosts, projects, type Cluster } from "../../api/store";
import { canOnSystem } from "../../api/stream";
import { NameInput, projectOptions } from "../../parts/fields";
import { firstCluster } from "../../parts/missing";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { Copyable } from "../../ui/Copy";
import { openDialog } from "../../ui/Dialog";
import { Select, type Values } from "../../ui/Form";
import { InlineForm } from "../../ui/InlineForm";
import { ManualLink } from "../../ui/Manual";
import { Notice, ProblemNotice } from "../../ui/Notice";
import { Card, Loading } from "../../ui/Page";
import { useAsync } from "../../ui/useAsync";
import { CurrentTask } from "../clusters/Clusters";
import { Connect, kubeconfigAction } from "../clusters/Connect";
import { Verdict } from "../clusters/Create";
import { RoleFields, TypeField } from "../clusters/kindFields";
import { previewCluster } from "../clusters/preview";
import type { Choices } from "../clusters/spec";
import { CheckHost } from "../later";

const text = t.setup;

export function FirstCluster() {
  const cluster = firstCluster();
  if (cluster) return <Outcome cluster={cluster} />;
  const [project] = projectOptions();
  const { value: kinds, problem } = enabledKinds.value;
  if (!kinds?.length) return problem ? <ProblemNotice problem={problem} /> : <Loading />;
  return (
    <Card title={text.titles.cluster}>
      {project ? (
        <ClusterForm initialProject={project[0]} kinds={kinds} />
      ) : (
        <p>{t.createCluster.noProject}</p>
      )}
      <TrialOffer />
    </Card>
  );
}

function TrialOffer() {
  const host = hosts.all.find((host) => host.state === "READY" && can("change", host));
  const run = () => host && openDialog(<CheckHost host={host} />);
  return <Actions actions={[{ label: text.tryHost, when: !!host, run }]} />;
}

function ClusterForm({ initialProject, kinds }: { initialProject: string; kinds: Kind[] }) {
  const [id, setProject] = useState(initialProject);
  const [spec, setSpec] = useState<Choices>({});
  const kind = kinds.find(({ type }) => type === spec.type) ?? kinds[0]!;
  const props = { kind, spec, change: (changed: Choices) => setSpec({ ...spec, ...changed }) };
  const request = (name: string) => ({ ...on({ id }), body: { ...spec, name, type: kind.type } });
  const preview = useAsync(
    () => previewCluster(id, request("first").body),
    [spec, kind, projects.get(id)],
    120,
  );
  const send = (values: Values) => api.POST("/v1/projects/{id}/clusters", request(values("name")));
  return (
    <InlineForm verb={t.createCluster.title} send={send}>
      <div class="columns">
        <NameInput defaultValue="first" />
        {projectOptions().length > 1 && (
          <Select label={t.field.project} options={projectOptions()} value={id} onValue={setProject} />
        )}
        <TypeField {...props} kinds={kinds} />
      </div>
      <RoleFields {...props} roles={kind.roles.filter((role) => role.defaultCount > 0)} />
      <p class="muted">
        <a href={`${clusters.path}/new?project=${id}&type=${kind.type}`}>{text.allOptions}</a>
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
      <Safekeeping />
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

function Safekeeping() {
  return (
    <Card title={text.safekeeping}>
      <p>{text.saveKey}</p>
      <Copyable block text={text.saveKeyCommand} />
      <p>{text.saveBackup}</p>
      <Copyable block text={text.saveBackupCommand} />
      <p>
        <a href="/account?tab=commandLine">{text.connectFirst}</a> ·{" "}
        <ManualLink to="/operate/backup-and-restore">{text.scheduleBackups}</ManualLink>
      </p>
    </Card>
  );
}
