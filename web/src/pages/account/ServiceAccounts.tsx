import { Bot, Plus } from "lucide-preact";
import { allPages, answer, api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { projectName, projects, type Project } from "../../api/store";
import { term } from "../../format";
import { NameInput } from "../../parts/fields";
import { param, setParam } from "../../router";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Select, type Values } from "../../ui/Form";
import { ProblemNotice } from "../../ui/Notice";
import { Empty, Loading } from "../../ui/Page";
import { useFetched } from "../../ui/useAsync";
import { Tokens } from "./Tokens";

const text = t.serviceAccount;

export function ServiceAccounts() {
  if (!projects.synced) return <Loading />;
  const owned = projects.all.filter((project) => project.tenantId && can("grant", project));
  const project = owned.find(({ id }) => id === param("project")) ?? owned[0];
  if (!project)
    return (
      <Empty icon={Bot} title={text.noProject}>
        {text.summary}
      </Empty>
    );
  const create = {
    label: text.add,
    icon: Plus,
    when: true,
    run: () => openDialog(<Create project={project} />),
  };
  return (
    <>
      <p class="muted">{text.summary}</p>
      <div class="toolbar to-end">
        <Select
          label={t.field.project}
          options={owned.map(({ id }) => [id, projectName(id)])}
          value={project.id}
          onValue={(id) => setParam("project", id)}
        />
        <Actions actions={[create]} />
      </div>
      <Accounts key={project.id} project={project} />
    </>
  );
}

function Accounts({ project }: { project: Project }) {
  const { value: accounts, problem } = useFetched(() =>
    allPages((query) =>
      api.GET("/v1/projects/{id}/service-accounts", { params: { path: { id: project.id }, query } }),
    ),
  );
  if (!accounts) return problem ? <ProblemNotice problem={problem} /> : <Loading />;
  if (accounts.length === 0) return <Empty icon={Bot} title={text.empty} />;
  return (
    <>
      {accounts.map((account) => (
        <Account key={account.id} account={account} project={project} />
      ))}
    </>
  );
}

function Account({ account, project }: { account: Schema["ServiceAccount"]; project: Project }) {
  const { name = account.id, principal } = account;
  const roles = project.roleBindings?.find((binding) => binding.principal === principal)?.roles ?? [];
  const send = () => api.DELETE("/v1/service-accounts/{id}", on(account));
  const remove = () =>
    openDialog(
      <FormDialog
        title={t.deleteTitle(name)}
        description={text.deleteHelp}
        verb={t.delete}
        destroys={name}
        send={send}
      />,
    );
  return (
    <Tokens
      title={name}
      summary={[principal, ...roles.map(term)].join(" · ")}
      subject={principal}
      lasting
      issue={(name, ttlSeconds) =>
        answer(api.POST("/v1/service-accounts/{id}/tokens", { ...on(account), body: { name, ttlSeconds } }))
      }
      actions={[{ label: t.delete, when: true, run: remove }]}
    />
  );
}

function Create({ project }: { project: Project }) {
  const roles = ["contributor", "viewer"] as const;
  function send(values: Values) {
    const body = { name: values("name"), role: roles.find((role) => role === values("role")) };
    return api.POST("/v1/projects/{id}/service-accounts", { ...on(project), body });
  }
  return (
    <FormDialog title={text.add} description={projectName(project.id)} verb={t.create} send={send}>
      <div class="columns">
        <NameInput />
        <Select label={t.field.role} name="role" options={roles.map((role) => [role, term(role)])} />
      </div>
    </FormDialog>
  );
}
