import { Boxes, Plus } from "lucide-preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { api, on, type Problem, type Schema } from "../../api/client";
import { backups, clusters, clustersIn, flavors, projects, subnets } from "../../api/store";
import { session } from "../../api/stream";
import { term } from "../../format";
import { sortBy } from "../../lists";
import {
  flavorOptions,
  NameInput,
  NumberInput,
  optionsOf,
  projectOptions,
  sizeOf,
  versionOptions,
} from "../../parts/fields";
import { Missing } from "../../parts/missing";
import { QuotaMeters } from "../../parts/Quota";
import { showCreated } from "../../parts/section";
import { navigate, param, setParam } from "../../router";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { Button } from "../../ui/Button";
import { Copyable } from "../../ui/Copy";
import { Checkbox, Segments, Select, useSubmit, type Option } from "../../ui/Form";
import { MeterLegend } from "../../ui/Meter";
import { Notice, ProblemNotice } from "../../ui/Notice";
import { Card, Empty, Loading, Page, Split } from "../../ui/Page";
import { useAsync } from "../../ui/useAsync";
import { addOnsOf } from "./AddOns";
import { BackupPools } from "./BackupPools";
import { createCommand } from "./command";
import { previewCluster } from "./preview";

type Spec = Schema["ClusterCreateSpec"];

interface FieldsProps {
  spec: Spec;
  /** The cluster with the server's defaults, from the last preview. */
  planned?: Schema["Cluster"];
  change: (fields: Partial<Spec>) => void;
}

const text = t.createCluster;
const enabledTypes = () => session.value?.clusterTypes ?? [];

/** imageOf returns the image that the server will use. A backup brings its own version. */
const imageOf = (spec: Spec, planned?: Schema["Cluster"]) =>
  spec.imageId ??
  (spec.backupId ? planned?.imageId : undefined) ??
  enabledTypes().find(({ type }) => type === spec.type)?.imageId;

export function createClusterAction(query = ""): Action {
  return {
    label: t.createCluster.title,
    icon: Plus,
    when: projectOptions().length > 0,
    run: () => navigate(`/clusters/new${query}`),
  };
}

export function CreateCluster() {
  // Projects, flavors and images arrive before subnets.
  if (!subnets.synced) return <Loading />;
  const choices = projectOptions();
  const [projectId] = choices.find(([id]) => id === param("project")) ?? choices[0] ?? [];
  const [first] = sortBy(enabledTypes(), ({ type }) => type);
  return (
    <Page title={text.title} parent={{ path: clusters.path, title: t.cluster.title }}>
      {projectId && first ? (
        <ClusterForm initialProject={projectId} type={first.type} />
      ) : (
        <Empty icon={Boxes} title={projectId ? text.noType : text.noProject}>
          <Missing />
        </Empty>
      )}
    </Page>
  );
}

function unusedName(projectId: string): string {
  const taken = new Set(clustersIn(projectId).map((cluster) => cluster.name));
  let n = 1;
  while (taken.has(`cluster-${n}`)) n++;
  return `cluster-${n}`;
}

/** specInAddress reads what saveInAddress has written, so that the back button restores the form. */
function specInAddress(defaultType: string): Spec {
  const saved = (name: keyof Spec) => param(name) || undefined;
  const workers = saved("workerCount") ?? (param("backup") ? undefined : "2");
  return {
    name: param("name"),
    type: saved("type") ?? defaultType,
    imageId: saved("imageId"),
    controlPlaneCount: Number(saved("controlPlaneCount") ?? 1),
    workerCount: workers ? Number(workers) : undefined,
    workerVmFlavor: saved("workerVmFlavor"),
    masterVmFlavor: saved("masterVmFlavor"),
    diskSizeGb: Number(saved("diskSizeGb")) || undefined,
    vmNetworkId: saved("vmNetworkId"),
    antiAffinity: saved("antiAffinity") === "strict" ? "strict" : undefined,
    addOns: saved("addOns")
      ?.split(",")
      .filter((name) => name !== "none"),
    backupId: param("backup") || undefined,
  };
}

function saveInAddress(fields: Partial<Spec>) {
  for (const [name, value = ""] of Object.entries(fields))
    setParam(name, Array.isArray(value) ? value.join(",") || "none" : String(value));
}

function ClusterForm({ initialProject, type }: { initialProject: string; type: string }) {
  const [id, setProject] = useState(initialProject);
  const [fields, setFields] = useState(() => specInAddress(type));
  function chooseProject(chosen: string) {
    setProject(chosen);
    setParam("project", chosen);
  }
  function change(changed: Partial<Spec>) {
    setFields((old) => ({ ...old, ...changed }));
    saveInAddress(changed);
  }
  const spec = { ...fields, name: fields.name || unusedName(id) };

  // The project is an input because its quota changes when others create or delete something.
  const preview = useAsync(() => previewCluster(id, spec), [fields, spec.name, projects.get(id)], 120);
  const { busy, problem, onSubmit, clearProblem } = useSubmit(() =>
    showCreated(clusters, api.POST("/v1/projects/{id}/clusters", { ...on({ id }), body: spec })),
  );
  useLayoutEffect(clearProblem, [id, fields]);
  const backup = backups.get(spec.backupId);

  // The server would describe an invalid field in the API's terms, so its answer is left out then.
  const [valid, setValid] = useState(true);
  const verdict = valid ? preview : { problem: { message: text.invalid } };

  const side = (
    <>
      <Card title={spec.name} aside={<span class="muted">{term(spec.type)}</span>}>
        <Button type="submit" variant="primary" aria-busy={busy}>
          {text.title}
        </Button>
        {problem ? <ProblemNotice problem={problem} /> : <Verdict {...verdict} />}
      </Card>
      {valid && preview.value && (
        <Card title={text.cost} aside={<MeterLegend extra={text.thisCluster} />}>
          <QuotaMeters quota={preview.value.quota.filter((use) => use.requested)} />
        </Card>
      )}
      <Card title={text.command}>
        <Copyable block text={createCommand(id, spec)} />
      </Card>
    </>
  );
  return (
    <form onSubmit={onSubmit} onInput={(event) => setValid(event.currentTarget.matches(":valid"))}>
      <Split side={side}>
        {backup && <Notice tone="good" title={text.fromBackup(backup.name)} />}
        <div class="card">
          <div class="columns">
            <NameInput
              value={fields.name}
              placeholder={spec.name}
              required={false}
              autofocus
              onValue={(name) => change({ name })}
            />
            <Select label={t.field.project} options={projectOptions()} value={id} onValue={chooseProject} />
          </div>
          <SizeFields planned={preview.value?.cluster} spec={spec} change={change} />
          <MoreFields planned={preview.value?.cluster} spec={spec} change={change} />
        </div>
        {backup?.pools && (
          <BackupPools
            pools={backup.pools}
            workerCount={spec.workerCount}
            onChange={(workerCount) => change({ workerCount, workerVmFlavor: undefined })}
          />
        )}
        <AddOnFields planned={preview.value?.cluster} spec={spec} change={change} />
      </Split>
    </form>
  );
}

export function Verdict({ value, problem }: { value?: Schema["ClusterPreview"]; problem?: Problem }) {
  return (
    <div class="stack" role="status">
      <ProblemNotice problem={problem} tone="warn" />
      {value?.shortages.map((shortage) => (
        <ProblemNotice problem={shortage} tone="warn" />
      ))}
      {value?.shortages.length === 0 && <Notice tone="good" title={text.fits(value.nodes.length)} />}
    </div>
  );
}

const orDefault = (options: Option[]): Option[] => [["", t.default], ...options];

function SizeFields({ spec, change, planned }: FieldsProps) {
  const worker = flavors.all.find(({ kind, name }) => kind === "vm" && name === planned?.pools[0]?.flavor);
  const restoresPools = spec.workerCount === undefined && backups.get(spec.backupId)?.pools;
  return (
    <>
      {enabledTypes().length > 1 && (
        <Segments
          label={t.field.type}
          options={enabledTypes().map(({ type }) => [type, term(type)])}
          value={spec.type}
          onValue={(type) => change({ type, imageId: undefined, addOns: undefined })}
        />
      )}
      <div class="columns">
        <Select
          label={t.field.version}
          options={versionOptions(spec.type)}
          value={imageOf(spec, planned)}
          onValue={(imageId) => change({ imageId, addOns: undefined })}
        />
        <Segments
          label={t.cluster.controlPlane}
          options={[1, 3, 5].map((n) => [String(n), t.nodes(n)])}
          hint={text.tolerates(Math.floor((spec.controlPlaneCount ?? 1) / 2))}
          value={String(spec.controlPlaneCount)}
          onValue={(n) => change({ controlPlaneCount: Number(n) })}
        />
      </div>
      {!restoresPools && (
        <div class="columns">
          <NumberInput
            label={t.cluster.workers}
            initial={spec.workerCount}
            max={1000}
            hint={text.workersHint}
            onValue={(n) => change({ workerCount: Number(n) })}
          />
          <Select
            label={text.workerFlavor}
            hint={worker && sizeOf(worker)}
            options={orDefault(flavorOptions("vm"))}
            value={spec.workerVmFlavor ?? ""}
            onValue={(name) => change({ workerVmFlavor: name || undefined })}
          />
        </div>
      )}
    </>
  );
}

function MoreFields({ spec, change, planned }: FieldsProps) {
  const [initiallyOpen] = useState(
    Boolean(spec.masterVmFlavor || spec.diskSizeGb || spec.vmNetworkId || spec.antiAffinity),
  );
  return (
    <details open={initiallyOpen}>
      <summary>{text.more}</summary>
      <div class="stack">
        <div class="columns">
          <Select
            label={text.controlPlaneFlavor}
            options={orDefault(flavorOptions("vm"))}
            value={spec.masterVmFlavor ?? ""}
            onValue={(name) => change({ masterVmFlavor: name || undefined })}
          />
          <Select
            label={t.field.subnet}
            options={orDefault(optionsOf(subnets.all))}
            value={spec.vmNetworkId ?? ""}
            onValue={(id) => change({ vmNetworkId: id || undefined })}
          />
        </div>
        <NumberInput
          label={text.diskSize}
          initial={spec.diskSizeGb}
          placeholder={String(planned?.diskSizeGb ?? 8)}
          required={false}
          min={8}
          max={65536}
          hint={text.diskSizeHint}
          onValue={(n) => change({ diskSizeGb: Number(n) || undefined })}
        />
        <Checkbox
          label={text.strict}
          hint={text.strictHint}
          checked={spec.antiAffinity === "strict"}
          onChange={(event) => change({ antiAffinity: event.currentTarget.checked ? "strict" : undefined })}
        />
      </div>
    </details>
  );
}

function AddOnFields({ spec, change, planned }: FieldsProps) {
  const catalog = addOnsOf(imageOf(spec, planned));
  if (catalog.length === 0) return null;

  const defaults = spec.backupId ? (planned?.addOns ?? []) : catalog.filter((addOn) => addOn.default);
  const chosen = spec.addOns ?? defaults.map((addOn) => addOn.name);
  const toggle = (name: string) =>
    change({ addOns: chosen.includes(name) ? chosen.filter((other) => other !== name) : [...chosen, name] });
  const enabled = (name: string): boolean => chosen.includes(name) || Boolean(dependent(name));
  const dependent = (name: string) =>
    catalog.find((other) => other.requires?.includes(name) && enabled(other.name))?.name;
  return (
    <Card title={t.tabs.addOns}>
      {catalog.map(({ name, description }) => {
        const neededBy = dependent(name);
        return (
          <Checkbox
            key={name}
            label={term(name)}
            hint={neededBy ? `${description} · ${t.addOn.requiredBy(neededBy)}` : description}
            checked={enabled(name)}
            disabled={Boolean(neededBy)}
            onChange={() => toggle(name)}
          />
        );
      })}
    </Card>
  );
}
