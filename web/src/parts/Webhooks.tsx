import { FileCode, Plus, Send, Trash2 } from "lucide-preact";
import { allPages, api, on, type Schema } from "../api/client";
import { sentence } from "../format";
import { t } from "../text";
import { Actions, perform } from "../ui/Actions";
import { IconButton } from "../ui/Button";
import { FormDialog, openDialog } from "../ui/Dialog";
import { Input, type Values } from "../ui/Form";
import { Item } from "../ui/Item";
import { ProblemNotice } from "../ui/Notice";
import { Card, Loading } from "../ui/Page";
import { Time } from "../ui/Time";
import { toast } from "../ui/toast";
import { useFetched, useTick } from "../ui/useAsync";
import { NameInput } from "./fields";
import { fileAction } from "./files";

type Webhook = Schema["Webhook"];

/** Scope names a cluster or a project. Without either, the webhooks are for all clusters. */
type Scope = Pick<Webhook, "clusterId" | "projectId">;

const text = t.webhook;
const keyOf = (scope: Scope) => scope.clusterId ?? scope.projectId;

export function Webhooks({ scope, editable }: { scope: Scope; editable: boolean }) {
  const { value, problem } = useFetched(
    () => allPages((next) => api.GET("/v1/webhooks", { params: { query: next ?? scope } })),
    [keyOf(scope), useTick(10_000)],
  );
  const hooks = value?.filter((hook) => keyOf(hook) === keyOf(scope));
  const run = () => {
    openDialog(<Create scope={scope} />);
  };
  return (
    <Card
      title={text.title}
      aside={<Actions actions={[{ label: text.add, icon: Plus, when: editable, run }]} />}
    >
      <p class="muted">{text.summary}</p>
      {!hooks && (problem ? <ProblemNotice problem={problem} /> : <Loading />)}
      {hooks && hooks.length > 0 && (
        <ul class="items">
          {hooks.map((hook) => (
            <Row key={hook.id} hook={hook} editable={editable} />
          ))}
        </ul>
      )}
    </Card>
  );
}

function stateOf({ error, deliveredTime }: Webhook["delivery"]) {
  if (error) return "False";
  return deliveredTime ? "True" : "QUEUED";
}

function Row({ hook, editable }: { hook: Webhook; editable: boolean }) {
  const { name = hook.id, delivery } = hook;
  async function test() {
    await api.POST("/v1/webhooks/{id}/test", on(hook));
    toast(text.tested(hook.host));
  }
  function remove() {
    const send = () => api.DELETE("/v1/webhooks/{id}", on(hook));
    openDialog(
      <FormDialog
        title={t.deleteTitle(name)}
        description={text.deleteHelp}
        verb={t.delete}
        destroys={name}
        send={send}
      />,
    );
  }
  const tools = (
    <div class="actions">
      <IconButton icon={Send} label={text.test(name)} onClick={() => void perform({ run: test })} />
      <IconButton
        icon={FileCode}
        label={t.files.showOne(name)}
        onClick={() => void perform(fileAction(hook.kind, hook))}
      />
      <IconButton icon={Trash2} label={t.deleteTitle(name)} onClick={remove} />
    </div>
  );
  return (
    <Item
      state={stateOf(delivery)}
      title={name}
      text={text.facts(hook.host, hook.signed, delivery.pending, delivery.dropped)}
      aside={editable && tools}
    >
      {delivery.error && <small>{sentence(delivery.error)}</small>}
      {delivery.deliveredTime && (
        <small>
          {text.delivered} <Time at={delivery.deliveredTime} />
        </small>
      )}
    </Item>
  );
}

function Create({ scope: { clusterId, projectId } }: { scope: Scope }) {
  function send(values: Values) {
    const body = { name: values("name"), url: values("url"), secret: values("secret") };
    if (clusterId) return api.POST("/v1/clusters/{id}/webhooks", { ...on({ id: clusterId }), body });
    if (projectId) return api.POST("/v1/projects/{id}/webhooks", { ...on({ id: projectId }), body });
    return api.POST("/v1/webhooks", { body });
  }
  return (
    <FormDialog title={text.add} description={text.summary} verb={t.create} send={send}>
      <NameInput />
      <Input label={text.url} name="url" type="url" hint={text.urlHint} required />
      <Input
        label={text.secret}
        name="secret"
        type="password"
        autocomplete="new-password"
        hint={text.secretHint}
        minLength={16}
        maxLength={256}
      />
    </FormDialog>
  );
}
