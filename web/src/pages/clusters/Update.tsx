import { useState } from "preact/hooks";
import { on, type Api, type Schema } from "../../api/client";
import { kindOf, type Setting } from "../../api/kinds";
import type { Cluster } from "../../api/store";
import { ChangeDialog } from "../../parts/ChangeDialog";
import { flavorOptions, NumberInput } from "../../parts/fields";
import { t } from "../../text";
import { Select, type Values } from "../../ui/Form";
import { Notice } from "../../ui/Notice";
import { groupsOf, type Group } from "./groups";
import { SettingField, SettingsBox } from "./kindFields";
import { changedOptions, OptionFields } from "./options";
import { ParameterField } from "./parameters";

const text = t.update;

const keyOf = ({ pool, role }: Group) => pool?.name ?? role.name;

const withEffect = (setting: Setting): Setting =>
  setting.change === "restart" ? { ...setting, description: text.restarts(setting.description) } : setting;

/** UpdateCluster sends only the fields that the user has touched, so that it undoes nobody else's change. */
export function UpdateCluster({ cluster }: { cluster: Cluster }) {
  const [settings, setSettings] = useState<Record<string, string>>({});
  const [parameters, setParameters] = useState<Record<string, string>>({});
  const [flavors, setFlavors] = useState<Record<string, string>>({});
  const kind = kindOf(cluster);
  const groups = groupsOf(cluster).sort((a, b) => Number(Boolean(a.pool)) - Number(Boolean(b.pool)));
  const flavorOf = (group: Group) => flavors[keyOf(group)] ?? group.nodes.flavor;
  const replaces = groups.some((group) => group.nodes.count > 0 && flavorOf(group) !== group.nodes.flavor);
  const changeable = kind?.settings?.filter(({ change = "fixed" }) => change !== "fixed");
  const diskSize =
    cluster.dataDiskGb ?? Math.max(0, ...(kind?.roles ?? []).map((role) => role.dataDiskGb ?? 0));

  function change(api: Api, values: Values) {
    const body: Schema["ClusterUpdateSpec"] = {
      settings: { ...settings, ...parameters },
      flavors,
      ...changedOptions(cluster, values),
    };
    const size = Number(values("size"));
    if (size > diskSize) body.dataDiskGb = size;
    return api.PATCH("/v1/clusters/{id}", { ...on(cluster), body });
  }

  return (
    <ChangeDialog title={text.title(cluster.name)} description={text.help} verb={text.action} change={change}>
      {diskSize > 0 && (
        <NumberInput
          name="size"
          label={t.createCluster.dataDiskSize}
          hint={text.diskHint}
          unit="GB"
          initial={diskSize}
          min={diskSize}
          max={65536}
        />
      )}
      <div class="columns">
        {groups.map((group) => (
          <Select
            key={keyOf(group)}
            label={text.flavor(group.title)}
            options={flavorOptions("vm")}
            value={flavorOf(group)}
            onValue={(flavor) => {
              setFlavors({ ...flavors, [keyOf(group)]: flavor });
            }}
          />
        ))}
      </div>
      {replaces && (
        <Notice tone="warn" title={text.replaces}>
          <p>{text.replacesEffect}</p>
        </Notice>
      )}
      <SettingsBox kind={kind} open={Boolean(cluster.settings)}>
        {changeable?.map((setting) => (
          <SettingField
            key={setting.name}
            setting={withEffect(setting)}
            value={settings[setting.name] ?? cluster.settings?.[setting.name] ?? setting.default ?? ""}
            onValue={(value) => {
              setSettings({ ...settings, [setting.name]: value });
            }}
          />
        ))}
      </SettingsBox>
      {kind?.parameters && <ParameterField kind={kind} values={cluster.settings} onChanges={setParameters} />}
      <OptionFields cluster={cluster} />
    </ChangeDialog>
  );
}
