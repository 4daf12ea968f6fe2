import { CircleArrowUp } from "lucide-preact";
import { useState } from "preact/hooks";
import { answer, api, on } from "../../api/client";
import { clusters, projectName, tasks, type Cluster, type Image } from "../../api/store";
import { canOnSystem } from "../../api/stream";
import { shellWord } from "../../format";
import { NumberInput } from "../../parts/fields";
import { navigate } from "../../router";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { SameCommand } from "../../ui/Copy";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Checkbox, Select, type Values } from "../../ui/Form";

const text = t.image.rollOut;

/** mayGet is true for the outdated clusters of the image's type. The server decides which of them can upgrade. */
const mayGet = (image: Image) => (cluster: Cluster) =>
  cluster.type === image.nodeImage?.clusterType &&
  Boolean(cluster.newerImage) &&
  cluster.imageId !== image.id;

export function rollOutAction(image: Image): Action {
  return {
    label: text.verb,
    icon: CircleArrowUp,
    when: image.state === "READY" && canOnSystem("change") && clusters.all.some(mayGet(image)),
    run: () => openDialog(<RollOut image={image} />),
  };
}

function RollOut({ image }: { image: Image }) {
  const [only, setOnly] = useState("");
  async function send(values: Values) {
    const body = {
      clusterIds: only ? [only] : undefined,
      parallel: Number(values("parallel")),
      ignoreWindows: Boolean(values("ignoreWindows")),
    };
    const task = await answer(api.POST("/v1/images/{id}/roll_out", { ...on(image), body }));
    navigate(tasks.href(task.id));
  }
  const single = clusters.all
    .filter(mayGet(image))
    .map(({ id, name, projectId }): [string, string] => [id, `${projectName(projectId)} / ${name}`]);
  return (
    <FormDialog title={text.title(image.name)} description={text.help} verb={text.verb} send={send}>
      <Select label={text.clusters} value={only} onValue={setOnly} options={[["", text.all], ...single]} />
      <NumberInput label={text.parallel} name="parallel" min={1} max={100} initial={1} />
      <Checkbox name="ignoreWindows" label={text.ignoreWindows} />
      <SameCommand text={`pleiad image roll-out ${shellWord(image.name)}${only && ` --cluster ${only}`}`} />
    </FormDialog>
  );
}
