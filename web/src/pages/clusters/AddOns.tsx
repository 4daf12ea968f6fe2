import { api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { images, type Cluster } from "../../api/store";
import { term } from "../../format";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Input, type Values } from "../../ui/Form";
import { Notice } from "../../ui/Notice";
import { Card } from "../../ui/Page";
import { Status } from "../../ui/Status";

interface Props {
  cluster: Cluster;
  addOn: Schema["AddOn"];
}

export const addOnsOf = (imageId?: string) => images.get(imageId)?.nodeImage?.addOns ?? [];

const installation = ({ cluster, addOn }: Props) => cluster.addOns?.find(({ name }) => name === addOn.name);

function changeAddOns(cluster: Cluster, body: Schema["AddOnChange"]) {
  return api.POST("/v1/clusters/{id}/add-ons", { ...on(cluster), body });
}

function stateOf(installed?: Schema["ClusterAddOn"]): string {
  if (!installed) return "OFF";
  return installed.removing ? "PENDING_DELETE" : (installed.health.reason ?? installed.health.status);
}

export function AddOns({ cluster }: { cluster: Cluster }) {
  return (
    <div class="tiles">
      {addOnsOf(cluster.imageId).map((addOn) => (
        <AddOn key={addOn.name} cluster={cluster} addOn={addOn} />
      ))}
    </div>
  );
}

function AddOn(props: Props) {
  const { cluster, addOn } = props;
  const installed = installation(props);
  const allowed = can("change", cluster) && !installed?.removing;
  const configure = () => openDialog(<Configure {...props} />);
  return (
    <Card title={term(addOn.name)} aside={<Status state={stateOf(installed)} />}>
      <div>
        <p>{addOn.description}</p>
        <small>{[installed?.version ?? addOn.version, ...(installed?.addresses ?? [])].join(" · ")}</small>
        <small>{installed?.health.status !== "True" && installed?.health.message}</small>
      </div>
      <Actions
        actions={[
          { label: t.addOn.enable, when: allowed && !installed, run: configure },
          {
            label: t.addOn.configure,
            when: allowed && Boolean(installed && addOn.values?.length),
            run: configure,
          },
          {
            label: t.addOn.disable,
            when: allowed && Boolean(installed),
            run: () => openDialog(<Disable {...props} />),
          },
        ]}
      />
    </Card>
  );
}

function Configure(props: Props) {
  const { name, description, values: settings = [] } = props.addOn;
  const installed = installation(props);
  const send = (values: Values) =>
    changeAddOns(props.cluster, {
      enable: [name],
      values: { [name]: Object.fromEntries(settings.map((s) => [s.name, values(s.name)])) },
    });
  return (
    <FormDialog
      title={term(name)}
      description={description}
      verb={installed ? t.save : t.addOn.enable}
      send={send}
    >
      {settings.map((setting) => (
        <Input
          key={setting.name}
          name={setting.name}
          label={term(setting.name)}
          hint={setting.description}
          placeholder={setting.default}
          defaultValue={installed?.values?.[setting.name]}
        />
      ))}
    </FormDialog>
  );
}

/** dependentsOf returns the installed add-ons that require one, directly or through another. */
function dependentsOf(cluster: Cluster, name: string): string[] {
  const direct = addOnsOf(cluster.imageId).filter(
    (addOn) => addOn.requires?.includes(name) && installation({ cluster, addOn }),
  );
  return [...new Set(direct.flatMap((addOn) => [addOn.name, ...dependentsOf(cluster, addOn.name)]))];
}

function Disable({ cluster, addOn }: Props) {
  const dependents = dependentsOf(cluster, addOn.name);
  return (
    <FormDialog
      title={t.addOn.disableTitle(addOn.name)}
      description={t.addOn.disableHelp}
      verb={t.addOn.disable}
      send={() => changeAddOns(cluster, { disable: [addOn.name, ...dependents] })}
    >
      {dependents.length > 0 && <Notice tone="warn" title={t.addOn.alsoDisables(dependents.join(", "))} />}
    </FormDialog>
  );
}
