import { Disc3 } from "lucide-preact";
import { api, on, type Schema } from "../api/client";
import { images, vms, type Image } from "../api/store";
import { bytes, term } from "../format";
import { commonFacts, createdColumn, factsFrom, nameColumn, optional, stateColumn } from "../parts/columns";
import { Conditions } from "../parts/Conditions";
import { deleteAction, detail, ListPage, section, stillHas, type Section } from "../parts/section";
import { software, VMTable } from "../parts/tables";
import { t } from "../text";
import { Copyable } from "../ui/Copy";
import { ProblemNotice } from "../ui/Notice";
import { Facts, Page } from "../ui/Page";
import type { Column } from "../ui/Table";

export const imageSection: Section<Schema["Image"]> = section({
  ...t.image,
  icon: Disc3,
  collection: images,
  List: () => <ListPage of={imageSection} columns={columns} />,
  Detail: detail(images, ImagePage),
});

const columns: Column<Image>[] = [
  nameColumn(images),
  stateColumn((image) => image.state),
  optional(t.image.contents, ({ nodeImage: node }) =>
    node ? software({ type: node.clusterType, version: node.version }) : t.image.plain,
  ),
  optional(
    t.field.size,
    (image) => image.size,
    (image) => bytes(image.size),
  ),
  optional(t.image.onHosts, (image) => image.replicationProgress),
  createdColumn,
];

function ImagePage({ of: image }: { of: Image }) {
  const components = image.nodeImage?.components;
  const users = vms.all.filter((vm) => vm.sourceImageId === image.id);
  const remove = deleteAction(image, t.image.deleteHelp, () => api.DELETE("/v1/images/{id}", on(image)), {
    blocker: stillHas(image, { vms: users }),
  });
  return (
    <Page title={image.name} parent={imageSection} state={image.state} actions={[remove]}>
      {Object.entries(image.hosts ?? {}).map(([id, copy]) => (
        <ProblemNotice key={id} problem={copy.error} />
      ))}
      <div class="columns">
        <Facts
          facts={[
            ...factsFrom(columns, image),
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
      <h2>{t.vm.title}</h2>
      <VMTable rows={users} />
    </Page>
  );
}
