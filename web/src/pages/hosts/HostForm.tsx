// The form that adds a host: describe it, confirm its identity, choose its settings, and register it.
import { useRef, useState } from "preact/hooks";
import { answer, api, problemOf, type Problem, type Schema } from "../../api/client";
import { deployments } from "../../api/store";
import { term } from "../../format";
import { sortBy } from "../../lists";
import { OvercommitInput } from "../../parts/fields";
import { t } from "../../text";
import { Button } from "../../ui/Button";
import { Copyable } from "../../ui/Copy";
import { Input, Segments, useSubmit, valuesOf } from "../../ui/Form";
import { Notice, ProblemNotice } from "../../ui/Notice";
import { Loading } from "../../ui/Page";
import { useAsync } from "../../ui/useAsync";
import { Findings, hasErrors } from "./Findings";
import { ChoiceField, CredentialFields, ZoneInput, zoneNamed } from "./hostFields";
import Machines from "./Machines";
import { register } from "./register";

type Spec = Schema["HostCreateSpec"];
type Choice = Schema["HostChoice"];

/** Answers are what the user has said in reply to a check. */
type Answers = Pick<Spec, "fingerprint" | "metadata">;

const text = t.addHost;

export default function HostForm({ onAdded = () => {} }: { onAdded?: (id: string) => void }) {
  const { value: info, problem } = useAsync(() => answer(api.GET("/v1/info")), []);
  const [chosen, setChosen] = useState<string>();
  if (!info) return problem ? <ProblemNotice problem={problem} /> : <Loading />;

  const drivers = sortBy(info.drivers ?? [], (name) => Number(name !== "lxd") + Number(name === "machine"));
  const driver = chosen ?? drivers[0] ?? "";
  return (
    <>
      {drivers.length > 1 && (
        <Segments
          label={t.host.hypervisor}
          options={drivers.map((name) => [name, term(name)])}
          value={driver}
          onValue={setChosen}
        />
      )}
      {driver === "machine" ? (
        <Machines onAdded={onAdded} />
      ) : (
        <DriverForm
          key={driver}
          driver={driver}
          settings={info.driverSettings?.[driver] ?? []}
          onAdded={onAdded}
        />
      )}
    </>
  );
}

interface Check {
  busy?: boolean;
  report?: Schema["HostReport"];
  problem?: Problem;
}

/** withMade adds the earlier choices that a host no longer offers because they have a value. */
function withMade(offered: Choice[] = [], earlier: Choice[] = [], { metadata }: Spec): Choice[] {
  const made = earlier.filter(({ key }) => metadata?.[key] && !offered.some((choice) => choice.key === key));
  return [...made, ...offered];
}

/** useCheck keeps the result of the latest check, and drops those that a change has overtaken. */
function useCheck() {
  const [check, setCheck] = useState<Check>({});
  const latest = useRef(0);
  async function run(body: Spec) {
    const own = ++latest.current;
    setCheck(({ report }) => ({ report, busy: true }));
    const result: Check = await answer(api.POST("/v1/host-checks", { body })).then(
      (report) => ({ report }),
      (error) => ({ problem: problemOf(error) }),
    );
    if (own !== latest.current) return;
    // The choices that were made stay, also after a failure, so that the user can take one back.
    setCheck(({ report: old }) => ({
      problem: result.problem,
      report: result.report
        ? { ...result.report, choices: withMade(result.report.choices, old?.choices, body) }
        : old,
    }));
  }
  function forget() {
    latest.current++;
    setCheck({});
  }
  return { ...check, run, forget };
}

/** unconfirmed returns the fingerprint to confirm. One that contradicts an expected one is never offered. */
function unconfirmed(problem: Problem | undefined, { fingerprint }: Answers) {
  const offered = problem?.code === "HostCertificate" && !fingerprint && !problem.data?.expected;
  return offered ? problem.data?.fingerprint : undefined;
}

/** withChoice also clears the later choices if they depend on this one, as datastores do on a cluster. */
function withChoice(metadata: Spec["metadata"], all: Choice[], choice: Choice, value: string) {
  const dependent = choice.identifies ? all.slice(all.indexOf(choice)).map(({ key }) => key) : [];
  const kept = Object.entries(metadata ?? {}).filter(
    ([key]) => key !== choice.key && !dependent.includes(key),
  );
  return Object.fromEntries(value ? [...kept, [choice.key, value]] : kept);
}

interface Props {
  driver: string;
  settings: Schema["HostSetting"][];
  onAdded?: (id: string) => void;
}

function DriverForm({ driver, settings, onAdded }: Props) {
  const form = useRef<HTMLFormElement>(null);
  const [address, setAddress] = useState("");
  const [answers, setAnswers] = useState<Answers>({});
  const check = useCheck();
  const choices = check.report?.choices ?? [];
  const otherSettings = settings.filter(({ key }) => !choices.some((choice) => choice.key === key));
  const usable = check.report && !check.problem && !hasErrors(check.report);
  // Without a required choice, the findings say only that it is missing.
  const mustChoose = choices.some(({ key, required }) => required && !answers.metadata?.[key]);
  const fingerprint = unconfirmed(check.problem, answers);

  function specWith(given: Answers): Spec {
    const values = valuesOf(form.current!);
    return {
      driver,
      address: address.trim(),
      name: values("name").trim(),
      username: values("username").trim(),
      password: driver === "lxd" ? values("password").trim() : values("password"),
      usageTags: ["CLOUD"],
      cpuOvercommit: Number(values("overcommit")) || undefined,
      ...given,
    };
  }
  function checkWith(changed: Answers) {
    const next = { ...answers, ...changed };
    setAnswers(next);
    return check.run(specWith(next));
  }
  function changeAddress(value: string) {
    setAddress(value);
    setAnswers({});
  }
  const { busy, problem, onSubmit, clearProblem } = useSubmit(async (values) => {
    if (check.busy) return;
    if (!usable) return checkWith({});
    const spec = specWith(answers);
    const zone = values("zone").trim();
    const id = await register({ ...spec, availabilityZone: zone && (await zoneNamed(zone)) });
    onAdded?.(id);
  });

  const { example, address: addressHint } = text.drivers[driver] ?? {};
  return (
    <form
      ref={form}
      class="stack"
      onSubmit={(event) => void onSubmit(event)}
      onInput={problem && clearProblem}
    >
      <div class="stack" onInput={check.forget}>
        <Input
          label={t.field.address}
          placeholder={example}
          hint={addressHint}
          required
          onValue={changeAddress}
        />
        <CredentialFields driver={driver} address={address} />
      </div>
      {fingerprint ? (
        <Notice tone="warn" title={text.unverified}>
          <p>{text.compare}</p>
          <Copyable block text={fingerprint} />
          <div class="actions">
            <Button variant="primary" onClick={() => void checkWith({ fingerprint })}>
              {text.trust}
            </Button>
          </div>
        </Notice>
      ) : (
        <ProblemNotice problem={check.problem} />
      )}
      {check.report && (
        <>
          <div class="columns">
            <Input label={t.field.name} name="name" hint={text.nameHint} maxLength={63} />
            {choices.map((choice) => (
              <ChoiceField
                key={choice.key}
                choice={choice}
                value={answers.metadata?.[choice.key] ?? ""}
                onValue={(value) =>
                  void checkWith({ metadata: withChoice(answers.metadata, choices, choice, value) })
                }
              />
            ))}
          </div>
          <MoreFields
            settings={otherSettings}
            metadata={answers.metadata}
            onChange={(metadata) => setAnswers({ ...answers, metadata })}
          />
          {!check.problem && !mustChoose && <Findings report={check.report} brief />}
        </>
      )}
      <ProblemNotice problem={problem} />
      <div class="actions">
        <Button type="submit" variant={fingerprint ? undefined : "primary"} aria-busy={busy || check.busy}>
          {usable ? t.host.add : check.report ? text.checkAgain : text.check}
        </Button>
        {usable && <Button onClick={() => void checkWith({})}>{text.checkAgain}</Button>}
      </div>
    </form>
  );
}

interface MoreProps {
  /** The driver's settings for which the host offers no values. */
  settings: Schema["HostSetting"][];
  metadata: Spec["metadata"];
  onChange: (metadata: Spec["metadata"]) => void;
}

function MoreFields({ settings, metadata, onChange }: MoreProps) {
  return (
    <details>
      <summary>{t.createCluster.more}</summary>
      <div class="columns">
        <ZoneInput />
        <OvercommitInput
          inherited={deployments.all[0]?.effectiveCpuOvercommit}
          hint={t.overcommit.hostHint}
        />
        {settings.map((setting) => (
          <Input
            key={setting.key}
            label={term(setting.key)}
            hint={setting.list ? `${setting.help}. ${text.separator}` : setting.help}
            value={metadata?.[setting.key] ?? ""}
            onValue={(value) => onChange(withChoice(metadata, [], { ...setting, values: [] }, value))}
          />
        ))}
      </div>
    </details>
  );
}
