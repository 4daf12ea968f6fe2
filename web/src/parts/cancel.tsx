import { CircleStop } from "lucide-preact";
import { on } from "../api/client";
import { can, type Live } from "../api/collection";
import { backups, clusters, hosts, projects, type Task } from "../api/store";
import { term } from "../format";
import { t } from "../text";
import type { Action } from "../ui/Actions";
import { openDialog } from "../ui/Dialog";
import { ChangeDialog } from "./ChangeDialog";
import { isOpen } from "./states";

/** mayStart reports whether the user could have started the task, which the API requires to cancel it. */
function mayStart({ operation, entity, projectId }: Task) {
  if (operation === "CREATE_BACKUP") return can("change", clusters.get(backups.get(entity.id)?.clusterId));
  if (/^(CREATE|BACK_UP)_/.test(operation)) return can("create", projects.get(projectId));
  if (operation === "RESTORE_DATA") return can("grant", projects.get(projectId));
  const object: Live | undefined = entity.kind === "host" ? hosts.get(entity.id) : clusters.get(entity.id);
  return can(operation === "UPDATE_CLUSTER" ? "grant" : "change", object);
}

export function cancelAction(task: Task): Action {
  const effect = t.task.cancelEffects[task.operation];
  return {
    label: t.task.cancel,
    icon: CircleStop,
    when: isOpen(task) && effect !== undefined && mayStart(task),
    run: () => {
      openDialog(
        <ChangeDialog
          title={t.task.cancelTitle(term(task.operation))}
          description={effect}
          verb={t.task.cancel}
          dismiss={t.task.keep}
          change={(api) => api.POST("/v1/tasks/{id}/cancel", on(task))}
        />,
      );
    },
  };
}
