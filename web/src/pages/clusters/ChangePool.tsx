import { useState } from "preact/hooks";
import { api, on, type Schema } from "../../api/client";
import { kindOf } from "../../api/kinds";
import type { Cluster } from "../../api/store";
import { t } from "../../text";
import { FormDialog } from "../../ui/Dialog";
import { Input, type Values } from "../../ui/Form";
import { SettingField, SettingsBox } from "./kindFields";
import { labelsFrom, labelsOf, taintsFrom, taintsOf } from "./marks";

/** ChangePool sends only the settings that the user has touched, so that the others keep following the cluster. */
export function ChangePool({ cluster, pool }: { cluster: Cluster; pool: Schema["Pool"] }) {
  const [settings, setSettings] = useState<Record<string, string>>({});
  const [labels, setLabels] = useState(labelsOf(pool));
  const [taints, setTaints] = useState(taintsOf(pool));
  const kind = kindOf(cluster);
  const own = kind?.settings?.filter(({ name }) => kind.poolSettings?.includes(name));
  const present = { ...cluster.settings, ...pool.settings, ...settings };
  const send = (values: Values) =>
    api.PATCH("/v1/clusters/{id}", {
      ...on(cluster),
      body: { pools: { [pool.name]: { labels: labelsFrom(values), taints: taintsFrom(values), settings } } },
    });
  return (
    <FormDialog
      title={t.update.title(pool.name)}
      description={t.pool.changeHelp}
      verb={t.update.action}
      send={send}
    >
      <Input
        label={t.pool.labels}
        name="labels"
        hint={t.pool.labelsHint}
        value={labels}
        onValue={setLabels}
      />
      <Input
        label={t.pool.taints}
        name="taints"
        hint={t.pool.taintsHint}
        value={taints}
        onValue={setTaints}
      />
      <SettingsBox kind={kind} open={Boolean(pool.settings)}>
        {own?.map((setting) => (
          <SettingField
            key={setting.name}
            setting={setting}
            value={present[setting.name] ?? setting.default ?? ""}
            onValue={(value) => {
              setSettings({ ...settings, [setting.name]: value });
            }}
          />
        ))}
      </SettingsBox>
    </FormDialog>
  );
}
