import { Boxes, Plus } from "lucide-preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { api, on, type Problem, type Schema } from "../../api/client";
import { enabledKinds, has, roleIn, type Kind, type Role } from "../../api/kinds";
import { backups, clusters, clustersIn, flavors, projects, subnets } from "../../api/store";
import { session } from "../../api/stream";
import { term } from "../../format";
import {
  flavorOptions,
  NameInput,
  NumberInput,
  optionsOf,
  projectOptions,
  sizeOf,
  versionOptions,
} from "../../parts/fields";
import { typeTitle } from "../../parts/kinds";
import { Missing } from "../../parts/missing";
import { QuotaMeters } from "../../parts/Quota";
import { showCreated } from "../../parts/section";
import { navigate, param, setParam } from "../../router";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { Button } from "../../ui/Button";
import { Copyable } from "../../ui/Copy";
import { final } from "../../ui/Final";
import { Checkbox, Input, Select, useSubmit, type Option } from "../../ui/Form";
import { MeterLegend } from "../../ui/Meter";
import { Notice, ProblemNotice } from "../../ui/Notice";
import { Card, Empty, Loading, Page, Split } from "../../ui/Page";
import { useAsync } from "../../ui/useAsync";
import { addOnsOf } from "./AddOns";
import { BackupPools } from "./BackupPools";
import { createCommand } from "./command";
import { Differences } from "./Differences";
import { RoleFields, SettingFields, settingIn, TypeField } from "./kindFields";
import { previewCluster } from "./preview";
import {
  choicesInAddress,
  countOf,
  saveInAddress,
  suggestedWorkers,
  type Choices,
  type FieldsProps,
  type Spec,
} from "./spec";

const text = t.createCluster;

/** imageOf returns the image that the server will use. A backup brings its own version. */
const imageOf = ({ kind, spec, planned }: FieldsProps) =>
  spec.imageId ??
  (spec.backupId ? planned?.imageId : undefined) ??
  session.value?.clusterTypes.find(({ type }) => type === kind.type)?.imageId;

export function createClusterAction(query = ""): Action {
  return {
    label: t.createCluster.title,
    icon: Plus,
    when: projectOptions().length > 0,
    run: () => navigate(`/clusters/new${query}`),
  };
}

export function CreateCluster() {
  const { value: kinds, problem } = enabledKinds.value;
  // Projects, flavors and images arrive before subnets.
  const synced = subnets.synced && (backups.synced || !param("backup"));
  if (!synced || !(kinds ?? problem)) return <Loading />;
  const choices = projectOptions();
  const [projectId] = choices.find(([id]) => id === param("project")) ?? choices[0] ?? [];
  const backup = backups.get(param("backup"));
  const usable = kinds?.filter(({ type }) => !backup || type === backup.type) ?? [];
  return (
    <Page title={text.title} parent={{ path: clusters.path, title: t.cluster.title }}>
      {!kinds ? (
        <ProblemNotice problem={problem} />
      ) : projectId && usable.length > 0 ? (
        <ClusterForm initialProject={projectId} kinds={usable} />
      ) : (
        <Empty
          icon={Boxes}
          title={projectId ? text.noType(backup && typeTitle(backup.type)) : text.noProject}
        >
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

function ClusterForm({ initialProject, kinds }: { initialProject: string; kinds: Kind[] }) {
  const [id, setProject] = useState(initialProject);
  const [fields, setFields] = useState(choicesInAddress);
  function chooseProject(chosen: string) {
    setProject(chosen);
    setParam("project", chosen);
  }
  function change(changed: Choices) {
    setFields((old) => ({ ...old, ...changed }));
    saveInAddress(changed);
  }
  const kind = kinds.find(({ type }) => type === fields.type) ?? kinds[0]!;
  const alwaysProtects = Boolean(projects.get(id)?.defaultDeletionProtection);
  const backup = backups.get(fields.backupId);
  const protectsByDefault = backup?.original
    ? Boolean(backup.original.deletionProtection)
    : kind.roles.some((role) => role.dataDiskGb);
  const spec: Spec = {
    ...fields,
    name: fields.name || unusedName(id),
    type: kind.type,
    workerCount: fields.workerCount ?? (fields.backupId ? undefined : suggestedWorkers(kind)),
    deletionProtection: alwaysProtects || (fields.deletionProtection ?? protectsByDefault),
    omit: backup && ["deletionProtection"], // the checkbox decides
  };

  // The project is an input because its quota changes when others create or delete something.
  const preview = useAsync(() => previewCluster(id, spec), [fields, kind, spec.name, projects.get(id)], 120);
  const { busy, problem, onSubmit, clearProblem } = useSubmit(() =>
    showCreated(clusters, api.POST("/v1/projects/{id}/clusters", { ...on({ id }), body: spec })),
  );
  useLayoutEffect(clearProblem, [id, fields]);

  // The server would describe an invalid field in the API's terms, so its answer is left out then.
  const [valid, setValid] = useState(true);
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => setValid(form.current!.matches(":valid")), [fields]);
  const refusal = problem ?? preview.problem;
  const marked = !valid || settingIn(refusal, kind);
  const verdict = marked ? { problem: { message: text.invalid } } : preview;

  const props = { kind, spec, planned: preview.value?.cluster, change };

  const side = (
    <>
      <Card title={spec.name} aside={<span class="muted">{kind.title}</span>}>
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
    <form ref={form} onSubmit={onSubmit}>
      <Split side={side}>
        {backup && <Notice tone="good" title={text.fromBackup(backup.name, spec.restoreTime)} />}
        {backup && preview.value && <Differences of={preview.value} />}
        <div class="card">
          <div class="columns">
            <NameInput
              hint={final(t.nameRule)}
              value={fields.name}
              placeholder={spec.name}
              required={false}
              autofocus
              onValue={(name) => change({ name })}
            />
            <Select
              label={t.field.project}
              hint={final()}
              options={projectOptions()}
              value={id}
              onValue={chooseProject}
            />
          </div>
          <div class="columns">
            <TypeField {...props} kinds={kinds} />
            <Select
              label={t.field.version}
              options={versionOptions(kind.type)}
              value={imageOf(props)}
              onValue={(imageId) => change({ imageId, addOns: undefined })}
            />
          </div>
          <SizeFields {...props} />
          <Checkbox
            label={t.deletionProtection.title}
            hint={t.deletionProtection.hint}
            checked={spec.deletionProtection}
            disabled={alwaysProtects}
            onChange={(event) => change({ deletionProtection: event.currentTarget.checked })}
          />
          <MoreFields {...props} />
        </div>
        {kind.settings && (
          <Card title={t.settings.title}>
            <SettingFields {...props} problem={refusal} />
          </Card>
        )}
        {backup?.pools && roleIn("workers", kind) && (
          <BackupPools
            pools={backup.pools.filter((pool) => !pool.role)}
            workerCount={spec.workerCount}
            onChange={(workerCount) => change({ workerCount, workerVmFlavor: undefined })}
          />
        )}
        {has("addOns", kind) && <AddOnFields {...props} />}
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

function SizeFields(props: FieldsProps) {
  const { kind, spec, planned } = props;
  const restoresPools = spec.workerCount === undefined && backups.get(spec.backupId)?.pools;
  const workers = roleIn("workers", kind);
  return (
    <RoleFields {...props} roles={kind.roles.filter((role) => role !== workers || !restoresPools)}>
      <FlavorField
        {...props}
        role={kind.roles[0]!}
        field="masterVmFlavor"
        used={planned?.controlPlane.flavor}
      />
      {workers && !restoresPools && countOf(workers, spec) > 0 && (
        <FlavorField {...props} role={workers} field="workerVmFlavor" used={planned?.pools[0]?.flavor} />
      )}
    </RoleFields>
  );
}

interface FlavorProps extends FieldsProps {
  role: Role;
  field: "masterVmFlavor" | "workerVmFlavor";
  /** The flavor that the server would give the role's nodes. */
  used?: string;
}

function FlavorField({ role, field, used, spec, change }: FlavorProps) {
  const flavor = flavors.all.find(({ kind, name }) => kind === "vm" && name === used);
  return (
    <Select
      label={t.role.flavor(term(role.name))}
      hint={flavor && sizeOf(flavor)}
      options={orDefault(flavorOptions("vm"))}
      value={spec[field] ?? ""}
      onValue={(name) => change({ [field]: name || undefined })}
    />
  );
}

const moreFields = [
  "vmNetworkId",
  "allowedSources",
  "podCidr",
  "serviceCidr",
  "diskSizeGb",
  "antiAffinity",
  "converged",
] as const;

const rangeFields = [
  ["podCidr", t.cluster.podNetwork],
  ["serviceCidr", t.cluster.serviceNetwork],
] as const;

function MoreFields({ kind, spec, change, planned }: FieldsProps) {
  const [initiallyOpen] = useState(moreFields.some((name) => spec[name] !== undefined));
  const inherited = backups.get(spec.backupId)?.original?.antiAffinity;
  const relaxed = inherited ? "preferred" : undefined;
  return (
    <details open={initiallyOpen}>
      <summary>{text.more}</summary>
      <div class="stack">
        <div class="columns">
          <Select
            label={t.field.subnet}
            hint={final()}
            options={orDefault(optionsOf(subnets.all))}
            value={spec.vmNetworkId ?? ""}
            onValue={(id) => change({ vmNetworkId: id || undefined })}
          />
          {rangeFields
            .filter(([name]) => has(name, kind))
            .map(([name, label]) => (
              <Input
                key={name}
                label={label}
                hint={final(text.rangeHint)}
                placeholder={planned?.[name]}
                value={spec[name] ?? ""}
                onValue={(range) => change({ [name]: range || undefined })}
              />
            ))}
        </div>
        <Input
          label={t.vm.sources}
          hint={kind.options?.find(({ name }) => name === "allowedSources")?.description}
          value={spec.allowedSources ?? ""}
          onValue={(list) => change({ allowedSources: list || undefined })}
        />
        <NumberInput
          label={text.diskSize}
          unit="GB"
          initial={spec.diskSizeGb}
          placeholder={String(planned?.diskSizeGb ?? 8)}
          required={false}
          min={8}
          max={65536}
          hint={final(text.diskSizeHint)}
          onValue={(n) => change({ diskSizeGb: Number(n) || undefined })}
        />
        <Checkbox
          label={text.strict}
          hint={final(text.strictHint)}
          checked={(spec.antiAffinity ?? inherited) === "strict"}
          onChange={(event) => change({ antiAffinity: event.currentTarget.checked ? "strict" : relaxed })}
        />
        {has("converged", kind) && (
          <Checkbox
            label={text.converged}
            hint={final(text.convergedHint)}
            checked={spec.converged ?? planned?.converged ?? false}
            onChange={(event) => change({ converged: event.currentTarget.checked })}
          />
        )}
      </div>
    </details>
  );
}

function AddOnFields(props: FieldsProps) {
  const { spec, change, planned } = props;
  const catalog = addOnsOf(imageOf(props));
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
