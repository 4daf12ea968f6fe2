import { Plus, X } from "lucide-preact";
import { api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import type { Project, Tenant } from "../../api/store";
import { term } from "../../format";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { IconButton } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Input, Select } from "../../ui/Form";
import { Card } from "../../ui/Page";
import { Table } from "../../ui/Table";

type Change = Schema["RoleBindingDelta"];

const roles: Change["role"][] = ["viewer", "contributor", "owner"];

/** Access lists who has a role on a tenant or project, and lets its owners change that. */
export function Access({ noun, of }: { noun: "tenants" | "projects"; of: Tenant | Project }) {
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
          hint={t.access.roleHint}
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
      title={t.tabs.access}
      aside={<Actions actions={[{ label: t.access.grant, icon: Plus, when, run: grant }]} />}
    >
      {groups && <p class="muted">{t.access.groups(groups)}</p>}
      <Table
        label={t.tabs.access}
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
