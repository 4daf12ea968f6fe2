// The page that leads from an empty installation to a first cluster. It keeps no state of its own:
// the server says which steps are done.
import { Rocket } from "lucide-preact";
import type { FunctionComponent } from "preact";
import { useLayoutEffect } from "preact/hooks";
import type { Permission } from "../../api/collection";
import { clusters } from "../../api/store";
import { canOnSystem } from "../../api/stream";
import { sentence, term } from "../../format";
import {
  canSetUp,
  firstCluster,
  isSettingUp,
  setupPath,
  useSetupStatus,
  type Step,
} from "../../parts/missing";
import type { Destination } from "../../parts/section";
import { param, path } from "../../router";
import { t } from "../../text";
import { Copyable } from "../../ui/Copy";
import { keepFocus } from "../../ui/focus";
import { Item } from "../../ui/Item";
import { ProblemNotice } from "../../ui/Notice";
import { Card, Loading, Page, Split } from "../../ui/Page";
import { HostForm } from "../later";
import { UploadForm } from "../images/Upload";
import { FirstCluster } from "./FirstCluster";
import { ClusterTypeForm, ProjectForm, SubnetForm, TenantForm } from "./forms";

const text = t.setup;

export const setupPage: Destination = {
  title: text.title,
  keywords: text.keywords,
  path: setupPath,
  icon: Rocket,
  allowed: canSetUp,
  listed: () => isSettingUp() || path.value === setupPath,
  List: Setup,
};

const forms: Partial<Record<Step["id"], [FunctionComponent, Permission]>> = {
  host: [() => <HostForm />, "create"],
  subnet: [SubnetForm, "create"],
  image: [UploadForm, "create"],
  "cluster-type": [ClusterTypeForm, "change"],
  tenant: [TenantForm, "administer"],
  project: [ProjectForm, "administer"],
};

const isOpen = (step: Step) => !step.done && step.id in forms;

function Setup() {
  const { value: status, problem } = useSetupStatus();
  const open = status?.steps.filter(isOpen) ?? [];
  const current = open.find(({ id }) => id === param("step")) ?? open[0];
  return (
    <Page title={text.title} summary={text.summary}>
      <ProblemNotice problem={problem} />
      {status && clusters.synced ? (
        <Split
          side={
            <>
              <Card title={text.steps}>
                <Checklist steps={status.steps} current={current?.id ?? "cluster"} />
              </Card>
              {current?.command && (
                <Card title={t.createCluster.command}>
                  <Copyable block text={current.command} />
                </Card>
              )}
            </>
          }
        >
          {current ? <StepCard key={current.id} step={current} /> : <FirstCluster />}
        </Split>
      ) : (
        !problem && <Loading />
      )}
    </Page>
  );
}

function StepCard({ step }: { step: Step }) {
  useLayoutEffect(() => keepFocus, []); // A step that is done takes its focused button with it.
  const [Form, permission] = forms[step.id]!;
  return (
    <Card title={text.titles[step.id]}>
      <p class="muted">{text.help[step.id]}</p>
      {step.action && !step.command && <ProblemNotice problem={step} tone="warn" />}
      {canOnSystem(permission) && <Form />}
    </Card>
  );
}

function Checklist({ steps, current }: { steps: Step[]; current?: string }) {
  const cluster = firstCluster();
  const stateOf = (id: string) => (id === current ? "IN_PROGRESS" : "QUEUED");
  return (
    <ol class="items">
      {steps.map((step) => (
        <Item
          key={step.id}
          state={step.done ? "COMPLETED" : stateOf(step.id)}
          title={
            isOpen(step) ? (
              <a href={`${setupPath}?step=${step.id}`}>{text.titles[step.id]}</a>
            ) : (
              text.titles[step.id]
            )
          }
          text={sentence(step.message)}
        />
      ))}
      <Item
        state={cluster?.state ?? stateOf("cluster")}
        title={text.titles.cluster}
        text={cluster ? text.clusterIs(cluster.name, term(cluster.state)) : text.noCluster}
      />
    </ol>
  );
}

/** SetupCard is the overview's checklist, until there is a cluster. */
export function SetupCard() {
  const { value: status } = useSetupStatus();
  const next = (
    <a class="button" data-variant="primary" href={setupPath}>
      {text.continue}
    </a>
  );
  return (
    <Card title={text.overview} aside={next}>
      {status ? <Checklist steps={status.steps} /> : <Loading />}
    </Card>
  );
}
