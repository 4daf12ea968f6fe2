// The fields that a cluster type describes: the type itself, its roles and its settings.
import type { ComponentChildren, RenderableProps } from "preact";
import { useState } from "preact/hooks";
import type { Problem } from "../../api/client";
import { allowedCounts, has, roleIn, type Kind, type Role, type Setting } from "../../api/kinds";
import { backups } from "../../api/store";
import { canOnSystem } from "../../api/stream";
import { sentence, spellOut } from "../../format";
import { words } from "../../input";
import { NumberInput } from "../../parts/fields";
import { roleTitle, Untested } from "../../parts/kinds";
import { t } from "../../text";
import { final } from "../../ui/Final";
import { Checkbox, Checkboxes, Input, Segments, Select, type Option } from "../../ui/Form";
import { ManualLink } from "../../ui/Manual";
import { countOf, withCount, withType, type FieldsProps } from "./spec";
import { ParameterField } from "../later";

const text = t.createCluster;

/** More counts than this do not fit side by side. */
const maxSegments = 5;

export function TypeField({ kinds, kind, change }: FieldsProps & { kinds: Kind[] }) {
  return (
    <Select
      label={t.field.type}
      hint={final(
        <>
          {kind.description} <ManualLink to={`/types/${kind.type}`}>{t.manual.read}</ManualLink> ·{" "}
          {canOnSystem("change") ? <a href="/settings">{text.moreTypes}</a> : text.askForTypes}
        </>,
      )}
      options={kinds.map(({ type, title }) => [type, title])}
      value={kind.type}
      onValue={(type) => change(withType(type))}
    />
  );
}

/** RoleFields asks for the number of nodes of each role, and for the size of their data disks. */
export function RoleFields({ roles, children, ...props }: RenderableProps<FieldsProps & { roles: Role[] }>) {
  const { kind, spec, change } = props;
  const used = kind.roles.filter((role) => countOf(role, spec) > 0);
  const withDisk = kind.roles.filter((role) => role.dataDiskGb);
  const inheritedSize = backups.get(spec.backupId)?.dataDiskGb;
  return (
    <>
      <div class="columns" key={kind.type}>
        {roles.map((role) => (
          <RoleCount key={role.name} role={role} {...props} />
        ))}
        {children}
        {withDisk.length > 0 && (
          <NumberInput
            label={text.dataDiskSize}
            unit="GB"
            hint={text.dataDiskHint(withDisk.map(roleTitle))}
            initial={spec.dataDiskGb}
            placeholder={[...new Set(withDisk.map((role) => inheritedSize ?? role.dataDiskGb))].join(", ")}
            required={false}
            min={1}
            max={65536}
            onValue={(size) => change({ dataDiskGb: Number(size) || undefined })}
          />
        )}
      </div>
      {used.map((role) => (
        <Untested key={role.name} role={role} />
      ))}
    </>
  );
}

function RoleCount({ role, kind, spec, change }: FieldsProps & { role: Role }) {
  const service = roleIn("service", kind);
  const counts = allowedCounts(role, kind, Boolean(service && countOf(service, spec)));
  const count = countOf(role, spec);
  const field = {
    label: roleTitle(role),
    hint: role === service && count === 0 ? final(role.description) : role.description,
    onValue: (value: string) => change(withCount(role, Number(value), spec)),
  };
  if (!counts) return <NumberInput {...field} initial={count} max={1000} />;
  const Choice = counts.length > maxSegments ? Select : Segments;
  return <Choice {...field} options={counts.map((n) => [String(n), String(n)])} value={String(count)} />;
}

/** settingIn returns the setting that an error of the server is about, if any. */
export function settingIn(problem: Problem | undefined, kind: Kind): Setting | undefined {
  return kind.settings?.find(({ name }) => name === problem?.data?.setting);
}

/** withoutField drops the API's name of a setting from an error that appears below its label. */
const withoutField = ({ message }: Problem) => sentence(message.replace(/^settings\.\S+ /, ""));

export function SettingFields({ kind, spec, change, problem }: FieldsProps & { problem?: Problem }) {
  const inherited = backups.get(spec.backupId)?.settings;
  const refused = settingIn(problem, kind);
  const settings = Object.entries(spec.settings ?? {}).filter(([name]) =>
    kind.settings?.some((setting) => setting.name === name),
  );
  return (
    <>
      <SettingsBox key={kind.type} kind={kind} open={Boolean(refused ?? spec.settings ?? inherited)}>
        {kind.settings?.map((setting) => (
          <SettingField
            key={setting.name}
            setting={setting}
            value={spec.settings?.[setting.name] ?? inherited?.[setting.name] ?? setting.default ?? ""}
            error={problem && setting === refused ? withoutField(problem) : undefined}
            onValue={(value) => change({ settings: { ...spec.settings, [setting.name]: value } })}
          />
        ))}
      </SettingsBox>
      {kind.parameters && (
        <ParameterField
          key={`${kind.type} ${spec.backupId ?? ""}`}
          kind={kind}
          values={inherited}
          onChanges={(changes) => change({ settings: { ...Object.fromEntries(settings), ...changes } })}
        />
      )}
    </>
  );
}

/** SettingsBox folds away the settings of a type whose clusters rarely need them. */
export function SettingsBox({ kind, open, children }: RenderableProps<{ kind?: Kind; open: boolean }>) {
  const fields = <div class="columns">{children}</div>;
  if (!has("advancedSettings", kind)) return fields;
  return (
    <details open={open}>
      <summary>{t.update.advanced}</summary>
      {fields}
    </details>
  );
}

interface SettingProps {
  setting: Setting;
  value: string;
  error?: string;
  onValue: (value: string) => void;
}

/** SettingField shows the default in place of an empty value, because the server treats them alike. */
export function SettingField({ setting, value, error, onValue }: SettingProps) {
  const isTypedList = setting.type === "list" && !setting.choices;
  const help = isTypedList ? text.listHint(setting.description) : setting.description;
  const hint = (setting.change ?? "fixed") === "fixed" ? final(help) : help;
  const field = { label: spellOut(setting.name), hint, error };
  const options = setting.choices?.map((choice): Option => [choice, choice]);
  const preset = setting.default ?? "";
  switch (setting.type) {
    case "boolean":
      return (
        <Checkbox
          {...field}
          checked={value === "true"}
          onChange={(event) => onValue(String(event.currentTarget.checked))}
        />
      );
    case "integer":
      return (
        <NumberInput {...field} min={setting.minimum} max={setting.maximum} value={value} onValue={onValue} />
      );
    case "list":
      return options ? (
        <Checkboxes
          {...field}
          options={options}
          values={words(value || preset)}
          onValues={(all) => onValue(all.join())}
        />
      ) : (
        <ListInput {...field} placeholder={preset} value={value} onValue={onValue} />
      );
    case "string":
      if (!options) return <Input {...field} placeholder={preset} value={value} onValue={onValue} />;
      if (!preset) options.unshift(["", t.settings.notSet]);
      return <Select {...field} options={options} value={value} onValue={onValue} />;
  }
}

type ListProps = Omit<SettingProps, "setting"> & {
  label: string;
  hint: ComponentChildren;
  placeholder: string;
};

/** ListInput keeps the separators that the user has typed, and reports the items with commas only. */
function ListInput({ value, onValue, ...rest }: ListProps) {
  const [typed, setTyped] = useState(value);
  const normalize = (list: string) => words(list).join();
  return (
    <Input
      {...rest}
      value={normalize(typed) === value ? typed : value}
      onValue={(list) => {
        setTyped(list);
        onValue(normalize(list));
      }}
    />
  );
}
