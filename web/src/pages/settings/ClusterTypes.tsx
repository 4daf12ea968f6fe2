// Which types of clusters users can create, and which image new clusters start from.
import { answer, api, theDeployment } from "../../api/client";
import { images, type Image } from "../../api/store";
import { canOnSystem, session } from "../../api/stream";
import { versionOptions } from "../../parts/fields";
import { typeTitle } from "../../parts/kinds";
import { linkTo } from "../../parts/links";
import { t } from "../../text";
import { Actions, type Action } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Select, type Values } from "../../ui/Form";
import { Card } from "../../ui/Page";
import { useAsync } from "../../ui/useAsync";

const text = t.clusterType;

const imageFor = (type: string) =>
  session.value?.clusterTypes.find((enabled) => enabled.type === type)?.imageId;

export const isForNewClusters = (image: Image) => imageFor(image.nodeImage?.clusterType ?? "") === image.id;

export function enableWith(imageId: string) {
  const body = { imageId, type: images.get(imageId)?.nodeImage?.clusterType ?? "" };
  return api.POST("/v1/deployments/{id}/enable_cluster_type", { ...theDeployment, body });
}

export function forNewClustersAction(image: Image): Action {
  const suitable = Boolean(image.nodeImage) && image.state === "READY" && !isForNewClusters(image);
  return { label: text.use, when: suitable && canOnSystem("change"), run: () => enableWith(image.id) };
}

export function ClusterTypes() {
  const builtIn = useAsync(() => answer(api.GET("/v1/info")), []).value?.clusterTypes ?? [];
  const carried = images.all.flatMap((image) => image.nodeImage?.clusterType ?? []);
  const types = [...new Set([...builtIn, ...carried])].sort();
  return (
    <Card title={text.title}>
      {types.map((type) => (
        <div key={type} class="toolbar" role="group" aria-label={typeTitle(type)}>
          <p>
            <strong>{typeTitle(type)}</strong> ·{" "}
            {linkTo(images, imageFor(type)) ??
              (versionOptions(type).length > 0 ? text.disabled : text.noImage)}
          </p>
          <Actions actions={typeActions(type)} />
        </div>
      ))}
    </Card>
  );
}

function typeActions(type: string): Action[] {
  const [current, options, allowed] = [imageFor(type), versionOptions(type), canOnSystem("change")];
  const enable = (values: Values) => enableWith(values("image"));
  const disable = () =>
    api.POST("/v1/deployments/{id}/disable_cluster_type", { ...theDeployment, body: { type } });
  return [
    {
      label: current ? text.changeImage : text.enable,
      when: allowed && options.some(([id]) => id !== current),
      run: () =>
        openDialog(
          <FormDialog title={typeTitle(type)} verb={t.save} send={enable}>
            <Select
              label={text.image}
              name="image"
              hint={text.imageHint}
              options={options.filter(([id]) => id !== current)}
            />
          </FormDialog>,
        ),
    },
    {
      label: text.disable,
      when: allowed && Boolean(current),
      run: () =>
        openDialog(
          <FormDialog
            title={`${text.disable} ${typeTitle(type)}`}
            description={text.disableHelp}
            verb={text.disable}
            send={disable}
          />,
        ),
    },
  ];
}
