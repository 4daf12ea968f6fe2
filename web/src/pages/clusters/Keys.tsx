import { Download, RefreshCw, Trash2 } from "lucide-preact";
import { useState } from "preact/hooks";
import { answer, api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import type { Cluster } from "../../api/store";
import { sentence } from "../../format";
import { t } from "../../text";
import { keyTexts as text } from "../../texts/keys";
import { Actions } from "../../ui/Actions";
import { IconButton } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Select } from "../../ui/Form";
import { Item } from "../../ui/Item";
import { ProblemNotice } from "../../ui/Notice";
import { Card, Loading } from "../../ui/Page";
import { save } from "../../ui/save";
import { Time } from "../../ui/Time";
import { useAsync } from "../../ui/useAsync";

type Key = Schema["ClusterKey"];
type Step = "rotate" | "drop";

const isOpen = (key: Key) => key.stage !== "dropped" || !key.reached;

/** Keys lists the keys of a cluster with their stages. Owners can rotate them. */
export function Keys({ cluster }: { cluster: Cluster }) {
  const { value, problem } = useAsync(
    () => answer(api.GET("/v1/clusters/{id}/keys", on(cluster))),
    [cluster],
  );
  if (!value) return problem ? <ProblemNotice problem={problem} /> : <Loading />;

  const editable = can("grant", cluster) && Boolean(cluster.endpoint) && !cluster.runningRotation;
  const action = (step: Step, keys: Key[]) => ({
    label: text[step].label,
    icon: step === "drop" ? Trash2 : RefreshCw,
    when: editable && keys.length > 0,
    run: () => {
      openDialog(<Rotate cluster={cluster} step={step} keys={keys} />);
    },
  });
  const actions = [action("rotate", value.items), action("drop", value.items.filter(isOpen))];

  return (
    <Card title={t.tabs.keys} aside={<Actions actions={actions} />}>
      <p class="muted">{value.items.length > 0 ? text.summary : text.none}</p>
      {cluster.runningRotation && <p>{sentence(cluster.runningRotation.progress?.waitsFor ?? "")}</p>}
      <ul class="items">
        {value.items.map((key) => (
          <KeyItem key={key.name} cluster={cluster} of={key} />
        ))}
      </ul>
    </Card>
  );
}

function KeyItem({ cluster, of: key }: { cluster: Cluster; of: Key }) {
  function download() {
    save(`${cluster.name}-ca.pem`, key.certificates ?? "", "application/x-pem-file");
  }
  return (
    <Item
      state={isOpen(key) ? "WARNING" : "True"}
      title={key.name}
      text={sentence(key.description)}
      aside={key.certificates && <IconButton icon={Download} label={text.downloadCA} onClick={download} />}
    >
      <small>
        {(key.reached ? text.reached : text.underWay)[key.stage]} · {text.generation(key.generation)}
        {key.startedTime && " · "}
        {key.startedTime && <Time at={key.startedTime} />}
      </small>
    </Item>
  );
}

function Rotate({ cluster, step, keys }: { cluster: Cluster; step: Step; keys: Key[] }) {
  const [name, setName] = useState("");
  const body = { action: step, keys: name ? [name] : undefined };
  return (
    <FormDialog
      title={text[step].label}
      description={text[step].help}
      verb={text[step].label}
      destroys={step === "drop" ? cluster.name : undefined}
      send={() => answer(api.POST("/v1/clusters/{id}/keys/rotate", { ...on(cluster), body }))}
    >
      <Select
        label={text.which}
        options={[["", text.all], ...keys.map((key): [string, string] => [key.name, key.name])]}
        value={name}
        onValue={setName}
      />
    </FormDialog>
  );
}
