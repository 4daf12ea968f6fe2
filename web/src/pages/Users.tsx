import { KeyRound, Plus, Trash2, UserRound } from "lucide-preact";
import { allPages, api, ApiError, on, problemOf, theDeployment, type Schema } from "../api/client";
import { deployments } from "../api/store";
import { canOnSystem, session } from "../api/stream";
import { term } from "../format";
import { sortBy } from "../lists";
import { createdColumn, optional, stateColumn } from "../parts/columns";
import { PasswordFields } from "../parts/PasswordFields";
import type { Destination } from "../parts/section";
import { useSelection } from "../parts/selection";
import { t } from "../text";
import type { Action } from "../ui/Actions";
import { FormDialog, openDialog } from "../ui/Dialog";
import { Input, Select, type Option, type Values } from "../ui/Form";
import { ProblemNotice } from "../ui/Notice";
import { Loading, Page } from "../ui/Page";
import { FilterTable, type Column } from "../ui/Table";
import { toastError } from "../ui/toast";
import { useFetched } from "../ui/useAsync";
import { Access, systemRoles } from "./tenancy/Access";

type User = Schema["User"] & { name: string };

const text = t.user;

const createAction = (): Action => ({
  label: text.add,
  icon: Plus,
  when: canOnSystem("administer"),
  run: () => openDialog(<CreateUser />),
});

export const usersPage: Destination = {
  ...text,
  path: "/users",
  icon: UserRound,
  allowed: () => canOnSystem("audit"),
  create: createAction,
  List: Users,
};

function rolesOf({ name }: User): string | undefined {
  const binding = deployments.all[0]?.roleBindings?.find(({ principal }) => principal === name);
  return binding?.roles.map(term).join(", ");
}

const columns: Column<User>[] = [
  { title: t.field.name, layout: "wide", value: (user) => user.name },
  stateColumn((user) => (user.disabled ? "DISABLED" : "ACTIVE")),
  optional(text.systemRole, rolesOf),
  createdColumn,
];

function Users() {
  const { value: users, problem } = useFetched(() =>
    allPages((query) => api.GET("/v1/users", { params: { query } })),
  );
  const { column, toolbar } = useSelection(userActions);
  const [deployment] = deployments.all;
  return (
    <Page title={text.title} summary={text.summary} actions={[{ ...createAction(), variant: "primary" }]}>
      <ProblemNotice problem={problem} />
      {!problem && (
        <FilterTable
          label={text.title}
          rows={sortBy((users ?? []) as User[], (user) => user.name)}
          columns={canOnSystem("administer") ? [...columns, column] : columns}
          toolbar={toolbar}
          empty={users ? text.empty : <Loading />}
        />
      )}
      {deployment && <Access noun="deployments" of={deployment} />}
    </Page>
  );
}

function userActions(user: User): Action[] {
  // Administrators must not lock themselves out. The account page changes their own password.
  const when = canOnSystem("administer") && user.name !== session.value?.subject;
  const update = (body: Schema["UserUpdateSpec"]) => api.PATCH("/v1/users/{id}", { ...on(user), body });
  const enable = () => update({ disabled: false });
  const disable = { description: text.disableHelp, send: () => update({ disabled: true }) };
  const remove = { description: text.deleteHelp, send: () => api.DELETE("/v1/users/{id}", on(user)) };
  return [
    {
      label: text.setPassword,
      icon: KeyRound,
      when,
      run: () =>
        openDialog(
          <FormDialog
            title={`${text.setPassword}: ${user.name}`}
            description={text.setPasswordHelp}
            verb={t.save}
            send={(values) => update({ password: values("password") })}
          >
            <PasswordFields label={t.password.new} />
          </FormDialog>,
        ),
    },
    { label: text.enable, when: when && user.disabled, bulk: { send: enable }, run: enable },
    {
      label: text.disable,
      when: when && !user.disabled,
      bulk: disable,
      run: () =>
        openDialog(<FormDialog title={`${text.disable} ${user.name}`} verb={text.disable} {...disable} />),
    },
    {
      label: t.delete,
      icon: Trash2,
      when,
      bulk: { ...remove, destroys: true },
      run: () =>
        openDialog(
          <FormDialog title={t.deleteTitle(user.name)} verb={t.delete} destroys={user.name} {...remove} />,
        ),
    },
  ];
}

function CreateUser() {
  async function send(values: Values) {
    const name = values("name").trim();
    const role = systemRoles.find((role) => role === values("role"));
    await api.POST("/v1/users", { body: { name, password: values("password") } });
    if (!role) return;
    // The user exists by now, so the dialog must close even if this fails.
    await api
      .PATCH("/v1/deployments/{id}/iam", { ...theDeployment, body: { action: "ADD", principal: name, role } })
      .catch((error) =>
        toastError(new ApiError({ message: text.roleFailed(name), action: problemOf(error).message })),
      );
  }
  const roles = systemRoles.map((role): Option => [role, term(role)]);
  return (
    <FormDialog title={text.add} verb={t.create} send={send}>
      <Input label={t.signIn.username} name="name" required />
      <div class="columns">
        <PasswordFields />
      </div>
      <Select
        label={text.systemRole}
        name="role"
        hint={`${text.noRoleHint} ${t.access.systemRoleHint}`}
        options={[["", text.noRole], ...roles]}
      />
    </FormDialog>
  );
}
