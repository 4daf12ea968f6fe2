// Which types of clusters users can create, and which image new clusters start from.
import { answer, api, theDeployment, type Schema } from "../../api/client";
import { images, type Image } from "../../api/store";
import { canOnSystem, session } from "../../api/stream";
import { versionOptions } from "../../parts/fields";
import { typeTitle } from "../../parts/kinds";
import { linkTo } from "../../parts/links";
import { t } from "../../text";
import { Actions, type Action } from "../../ui/Actions";
import { Copyable } from "../../ui/Copy";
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
  const info = useAsync(() => answer(api.GET("/v1/info")), []).value;
  const shipped = new Map(info?.shippedKinds?.map((kind) => [kind.type, kind]));
  const carried = images.all.flatMap((image) => image.nodeImage?.clusterType ?? []);
  const types = [...new Set([...(info?.clusterTypes ?? []), ...carried, ...shipped.keys()])].sort();
  return (
    <Card title={text.title}>
      {types.map((type) => (
        <TypeRow key={type} type={type} offer={shipped.get(type)} />
      ))}
    </Card>
  );
}

type Offer = Schema["ShippedKind"];

function TypeRow({ type, offer }: { type: string; offer?: Offer }) {
  const title = offer?.title ?? typeTitle(type);
  const missing = versionOptions(type).length === 0;
  return (
    <div role="group" aria-label={title}>
      <div class="toolbar">
        <p>
          <strong>{title}</strong> ·{" "}
          {linkTo(images, imageFor(type)) ?? (missing ? text.noImage : text.disabled)}
        </p>
        <Actions actions={typeActions(type)} />
      </div>
      {missing && offer && <HowToGet offer={offer} />}
    </div>
  );
}

function HowToGet({ offer }: { offer: Offer }) {
  return (
    <details>
      <summary>{text.howToGet(offer.title)}</summary>
      <div class="stack">
        <p class="muted">{[text.build, ...(offer.needs ?? [])].join(" ")}</p>
        <Copyable block text={offer.commands.join("\n")} />
      </div>
    </details>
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
