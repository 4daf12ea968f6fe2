import { Disc3, Download, Upload } from "lucide-preact";
import { on, type Schema } from "../api/client";
import { images, vms, type Image } from "../api/store";
import { canOnSystem } from "../api/stream";
import { upload } from "../api/upload";
import { bytes, term } from "../format";
import { commonFacts, createdColumn, factsFrom, nameColumn, optional, stateColumn } from "../parts/columns";
import { Conditions } from "../parts/Conditions";
import { projectLink } from "../parts/links";
import { SetupHint } from "../parts/missing";
import { deleteAction, detail, ListPage, section, stillHas, type Section } from "../parts/section";
import { software, VMTable } from "../parts/tables";
import { navigate } from "../router";
import { t } from "../text";
import type { Action } from "../ui/Actions";
import { Copyable } from "../ui/Copy";
import { openDialog } from "../ui/Dialog";
import { ProblemNotice } from "../ui/Notice";
import { Facts, Page } from "../ui/Page";
import { download } from "../ui/save";
import type { Column } from "../ui/Table";
import { rollOutAction } from "./images/RollOut";
import { UploadDialog, UploadProgress } from "./images/Upload";
import { forNewClustersAction, isForNewClusters } from "./settings/ClusterTypes";
import { Access } from "./tenancy/Access";

export const imageSection: Section<Schema["Image"]> = section({
  ...t.image,
  icon: Disc3,
  collection: images,
  create: () => ({
    label: t.image.upload,
    icon: Upload,
    when: canOnSystem("create") && !upload.value,
    run() {
      navigate(images.path); // The list shows the progress.
      // A change of the page closes dialogs, so this one must open after it.
      setTimeout(openDialog, 0, <UploadDialog />);
    },
  }),
  Hint: SetupHint,
  List: () => (
    <ListPage of={imageSection} columns={columns} actionsOf={imageActions}>
      <UploadProgress />
    </ListPage>
  ),
  Detail: detail(images, ImagePage),
});

const contents = ({ nodeImage: node }: Image) =>
  node ? software({ type: node.clusterType, version: node.version }) : t.image.plain;

const columns: Column<Image>[] = [
  nameColumn(images),
  stateColumn((image) => image.state),
  { ...optional(t.image.contents, contents), width: 14 },
  optional(t.clusterType.inUse, (image) => (isForNewClusters(image) ? t.default : undefined)),
  { ...optional(t.image.outdatedBy, (image: Image) => image.newerImage?.name), width: 14 },
  optional(
    t.field.size,
    (image) => image.size,
    (image) => bytes(image.size),
  ),
  optional(t.image.onHosts, (image) => image.replicationProgress),
  createdColumn,
];

const vmsOf = (image: Image) => vms.all.filter((vm) => vm.sourceImageId === image.id);

function imageActions(image: Image): Action[] {
  return [
    forNewClustersAction(image),
    rollOutAction(image),
    {
      label: t.image.sbom,
      icon: Download,
      when: Boolean(image.hasSbom),
      run: () => download(`${image.name}.cdx.json`, `/v1/images/${image.id}/sbom`),
    },
    deleteAction(image, t.image.deleteHelp, (api) => api.DELETE("/v1/images/{id}", on(image)), {
      blocker: stillHas(image, { vms: vmsOf(image) }),
    }),
  ];
}

function ImagePage({ of: image }: { of: Image }) {
  const components = image.nodeImage?.components;
  return (
    <Page title={image.name} parent={imageSection} state={image.state} actions={imageActions(image)}>
      {Object.entries(image.hosts ?? {}).map(([id, copy]) => (
        <ProblemNotice key={id} problem={copy.error} />
      ))}
      <div class="columns">
        <Facts
          facts={[
            ...factsFrom(columns, image),
            [t.subnet.owner, image.projectId ? projectLink(image.projectId) : t.image.allUsers],
            [t.image.replication, term(image.replicationType)],
            [t.image.formats, image.formats?.join(", ")],
            [t.tabs.addOns, image.nodeImage?.addOns?.map((addOn) => addOn.name).join(", ")],
            [t.image.checksum, image.sha256 && <Copyable text={image.sha256} />],
            ...commonFacts(image),
          ]}
        />
        {components && <Facts title={t.image.components} facts={Object.entries(components)} />}
        <Conditions of={image} />
      </div>
      {image.projectId && <Access noun="images" of={image} />}
      <h2>{t.vm.title}</h2>
      <VMTable rows={vmsOf(image)} />
    </Page>
  );
}
