import { Plus, X } from "lucide-preact";
import { api, on, type Schema } from "../../api/client";
import { can, type Live } from "../../api/collection";
import type { Project } from "../../api/store";
import { term } from "../../format";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { IconButton } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Input, Select } from "../../ui/Form";
import { Card } from "../../ui/Page";
import { Table } from "../../ui/Table";

type Change = Schema["RoleBindingDelta"];

const objectRoles: Change["role"][] = ["viewer", "contributor", "owner"];
export const systemRoles: Change["role"][] = ["auditor", "operator", "administrator"];

const nouns = {
  tenants: { title: t.tabs.access, roles: objectRoles, hint: t.access.roleHint },
  projects: { title: t.tabs.access, roles: objectRoles, hint: t.access.roleHint },
  images: { title: t.tabs.access, roles: objectRoles, hint: t.access.imageRoleHint },
  deployments: { title: t.access.system, roles: systemRoles, hint: t.access.systemRoleHint },
};

interface Props {
  noun: keyof typeof nouns;
  of: Live & Pick<Project, "roleBindings" | "securityGroups">;
}

/** Access lists who has a role on an object, and lets its owners change that. */
export function Access({ noun, of }: Props) {
  const { title, roles, hint } = nouns[noun];
  const change = (body: Change) => api.PATCH(`/v1/${noun}/{id}/iam`, { ...on(of), body });
  const when = can("grant", of);
  const groups = of.securityGroups?.map((group) => group.name).join(", ");
  const rows = (of.roleBindings ?? []).flatMap(({ principal, roles }) =>
    roles.map((role) => ({ id: `${role} ${principal}`, principal, role })),
  );

  const grant = () =>
    openDialog(
      <FormDialog
        title={t.access.grant}
        verb={t.access.grant}
        send={(values) =>
          change({
            action: "ADD",
            principal: values("principal"),
            role: values("role") as Change["role"],
            verify: true,
          })
        }
      >
        <Input label={t.access.principal} name="principal" hint={t.access.principalHint} required />
        <Select
          label={t.field.role}
          name="role"
          hint={hint}
          options={roles.map((role) => [role, term(role)])}
        />
      </FormDialog>,
    );
  const revoke = ({ principal, role }: Omit<Change, "action">) =>
    openDialog(
      <FormDialog
        title={t.access.revokeTitle(role, principal)}
        verb={t.access.revoke}
        send={() => change({ action: "REMOVE", principal, role })}
      />,
    );

  return (
    <Card
      title={title}
      aside={<Actions actions={[{ label: t.access.grant, icon: Plus, when, run: grant }]} />}
    >
      {groups && <p class="muted">{t.access.groups(groups)}</p>}
      <Table
        label={title}
        rows={rows}
        empty={t.access.empty}
        columns={[
          { title: t.access.principal, layout: "wide", value: (row) => row.principal },
          {
            title: t.field.role,
            value: (row) => row.role,
            cell: (row) => (
              <div class="actions">
                {term(row.role)}
                {when && (
                  <IconButton
                    icon={X}
                    label={t.access.revokeTitle(row.role, row.principal)}
                    onClick={() => revoke(row)}
                  />
                )}
              </div>
            ),
          },
        ]}
      />
    </Card>
  );
}
