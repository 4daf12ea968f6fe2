import { Download, Plus, Trash2 } from "lucide-preact";
import { useState } from "preact/hooks";
import { answer, api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { kindOf } from "../../api/kinds";
import type { Cluster } from "../../api/store";
import { completed } from "../../api/tasks";
import { spellOut } from "../../format";
import { NameInput } from "../../parts/fields";
import { t } from "../../text";
import { loginTexts as text } from "../../texts/keys";
import { Actions } from "../../ui/Actions";
import { Button, IconButton } from "../../ui/Button";
import { Copyable } from "../../ui/Copy";
import { FormDialog, InfoDialog, openDialog } from "../../ui/Dialog";
import { Select, type Values } from "../../ui/Form";
import { Item } from "../../ui/Item";
import { Notice } from "../../ui/Notice";
import { Card, Facts } from "../../ui/Page";
import { save } from "../../ui/save";
import { Time } from "../../ui/Time";

/** Logins lists the logins of applications. Owners can add and revoke them. */
export function Logins({ cluster }: { cluster: Cluster }) {
  const editable = can("grant", cluster) && Boolean(cluster.endpoint);
  const run = () => {
    openDialog(<Create cluster={cluster} />);
  };
  return (
    <Card
      title={t.tabs.logins}
      aside={<Actions actions={[{ label: text.add, icon: Plus, when: editable, run }]} />}
    >
      <p class="muted">{text.summary}</p>
      {cluster.logins && (
        <ul class="items">
          {cluster.logins.map(({ name, role, user, creator, createdTime }) => (
            <Item
              key={user}
              state="True"
              title={name}
              text={`${spellOut(role)} · ${user}`}
              aside={editable && <Revoke cluster={cluster} name={name} />}
            >
              <small>
                {creator} · <Time at={createdTime} />
              </small>
            </Item>
          ))}
        </ul>
      )}
    </Card>
  );
}

function Revoke({ cluster, name }: { cluster: Cluster; name: string }) {
  const params = { path: { id: cluster.id, login: name } };
  const send = async () =>
    completed(await answer(api.DELETE("/v1/clusters/{id}/logins/{login}", { params })));
  function ask() {
    openDialog(
      <FormDialog
        title={text.revokeTitle(name)}
        description={text.revokeHelp}
        verb={text.revoke}
        destroys={name}
        send={send}
      />,
    );
  }
  return <IconButton icon={Trash2} label={text.revokeTitle(name)} onClick={ask} />;
}

function Create({ cluster }: { cluster: Cluster }) {
  const roles = kindOf(cluster)?.loginRoles ?? [];
  const [role, setRole] = useState(roles[0]?.name);
  async function send(values: Values) {
    const body = { name: values("name"), role };
    const login = await answer(api.POST("/v1/clusters/{id}/logins", { ...on(cluster), body }));
    openDialog(<Issued cluster={cluster} login={login} />);
  }
  return (
    <FormDialog title={text.add} description={text.summary} verb={t.create} send={send}>
      <NameInput maxLength={40} />
      <Select
        label={t.field.role}
        hint={roles.find(({ name }) => name === role)?.description}
        options={roles.map(({ name }) => [name, spellOut(name)])}
        value={role}
        onValue={setRole}
      />
    </FormDialog>
  );
}

function Issued({ cluster, login }: { cluster: Cluster; login: Schema["IssuedLogin"] }) {
  function download() {
    save(`${cluster.name}-ca.pem`, login.ca, "application/x-pem-file");
  }
  return (
    <InfoDialog title={text.created(login.name)}>
      <Notice tone="warn" title={text.once} />
      <Facts
        facts={[
          [text.url, login.url && <Copyable text={login.url} />],
          [text.readUrl, login.readUrl && <Copyable text={login.readUrl} />],
          [text.user, <Copyable text={login.user} />],
          [text.password, <Copyable text={login.password} />],
          [t.field.endpoint, <Copyable text={login.endpoint} />],
          [t.readEndpoint, login.readEndpoint && <Copyable text={login.readEndpoint} />],
        ]}
      />
      {login.advice && <p>{login.advice}</p>}
      <Button icon={Download} onClick={download}>
        {text.downloadCA}
      </Button>
      {login.environment && <Files environment={login.environment} />}
    </InfoDialog>
  );
}

/** Files offers what an application needs if a password is not enough, such as a keytab. */
function Files({ environment }: { environment: Schema["ClientEnvironment"] }) {
  const { files = {}, binaryFiles = {}, variables } = environment;
  const decode = (encoded: string) => Uint8Array.from(atob(encoded), (c) => c.charCodeAt(0));
  const link = (name: string, content: BlobPart) => {
    const download = () => {
      save(name, content, "application/octet-stream");
    };
    return (
      <Button key={name} icon={Download} onClick={download}>
        {name}
      </Button>
    );
  };
  return (
    <>
      <p>{text.files}</p>
      <div class="actions">
        {Object.entries(binaryFiles).map(([name, encoded]) => link(name, decode(encoded)))}
        {Object.entries(files).map(([name, content]) => link(name, content))}
      </div>
      <Facts facts={variables.map(({ name, value }) => [name, <Copyable text={value} />])} />
    </>
  );
}
