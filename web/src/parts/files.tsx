// Objects as the files that "pleiad apply" reads.
import { Download, FileCode } from "lucide-preact";
import { answer, api } from "../api/client";
import { sentence } from "../format";
import { t } from "../text";
import { Actions, type Action } from "../ui/Actions";
import { Copyable } from "../ui/Copy";
import { InfoDialog, openDialog } from "../ui/Dialog";
import { Notice } from "../ui/Notice";
import { save } from "../ui/save";

const described = new Set([
  "cluster",
  "deployment",
  "flavor",
  "host",
  "image",
  "persistent-disk",
  "project",
  "resource-ticket",
  "subnet",
  "tenant",
  "vm",
  "warm-pool",
  "webhook",
]);

/** fileAction shows an object of a noun as a file. Nodes, volumes and the machines of containers have none. */
export function fileAction(
  noun: string,
  object: { id: string; name?: string; clusterId?: string; solo?: boolean },
): Action {
  const name = `${object.name ?? noun}.yaml`;
  async function run() {
    const { documents, warnings } = await answer(
      api.GET("/v1/files", { params: { query: { objectId: object.id } } }),
    );
    const text = documents.map((document) => document.yaml).join("---\n");
    openDialog(
      <InfoDialog title={name}>
        {text ? (
          <File name={name} text={text} />
        ) : (
          <Notice tone="warn" title={sentence(warnings?.[0] ?? t.files.none)} />
        )}
      </InfoDialog>,
    );
  }
  const isPart = noun !== "webhook" && (object.clusterId !== undefined || object.solo);
  return { label: t.files.show, icon: FileCode, variant: "quiet", when: described.has(noun) && !isPart, run };
}

function File({ name, text }: { name: string; text: string }) {
  const run = () => {
    save(name, text, "application/yaml");
  };
  return (
    <>
      <p class="muted">{t.files.help}</p>
      <Copyable block text={text} />
      <Actions actions={[{ label: t.files.download, icon: Download, when: true, run }]} />
    </>
  );
}
