import type { RenderableProps } from "preact";
import { answer, api, nextPage } from "../api/client";
import { tasks, tasksOf, type Task } from "../api/store";
import { term } from "../format";
import { sortBy } from "../lists";
import { t } from "../text";
import { Actions } from "../ui/Actions";
import { Item } from "../ui/Item";
import { ProblemNotice } from "../ui/Notice";
import { Card } from "../ui/Page";
import { Elapsed, Time } from "../ui/Time";
import { useAsync } from "../ui/useAsync";
import { cancelAction } from "./cancel";
import { entityName } from "./links";
import { isOpen, taskState } from "./states";

export const newestFirst = <T extends Task>(list: T[]) => sortBy(list, (task) => -task.queuedTime);

/** useTasks returns all tasks of an object, the newest first. */
export function useTasks(entityId: string): Task[] {
  const { value: older = [] } = useAsync(() => listTasks({ entityId }), [entityId]);
  return newestFirst([...older.filter((task) => !tasks.get(task.id)), ...tasksOf(entityId)]);
}

async function listTasks(query?: { entityId?: string; pageLink?: string }): Promise<Task[]> {
  if (!query) return [];
  const page = await answer(api.GET("/v1/tasks", { params: { query } }));
  return [...page.items, ...(await listTasks(nextPage(page)))];
}

/** stepName words the steps that mean something else for a cluster. */
export function stepName({ entity }: Task, step: string): string {
  if (entity.kind === "cluster" && step === "CREATE_VM") return t.task.createNodes;
  return term(step);
}

/** Progress shows the steps of a task with their times and errors. */
export function Progress({
  task,
  title = term(task.operation),
  children,
}: RenderableProps<{ task: Task; title?: string }>) {
  const cancel = cancelAction(task);
  const keepsResults = task.operation === "TRY_HOST"; // a step may say that it was left out
  return (
    <Card title={title} aside={<Elapsed of={task} />}>
      <ol class="items">
        {task.steps.map((step) => (
          <Item
            key={step.sequence}
            state={isOpen(step) && !isOpen(task) ? "STOPPED" : taskState(step)}
            title={stepName(task, step.operation)}
            text={(step.state === "STARTED" || keepsResults) && step.progress}
            aside={<Elapsed of={{ endTime: task.endTime, ...step }} />}
          >
            {step.errors?.map((error) => (
              <ProblemNotice problem={error} />
            ))}
            {step.warnings?.map((warning) => (
              <ProblemNotice problem={warning} tone="warn" />
            ))}
          </Item>
        ))}
      </ol>
      {cancel.when && <Actions actions={[cancel]} />}
      {children}
    </Card>
  );
}

/** Activity lists the first few of the given tasks. */
export function Activity({ list }: { list: Task[] }) {
  if (list.length === 0) return null;
  return (
    <Card title={t.task.recent}>
      <ol class="items">
        {list.slice(0, 6).map((task) => (
          <Item
            key={task.id}
            state={taskState(task)}
            title={<a href={tasks.href(task.id)}>{term(task.operation)}</a>}
            text={`${entityName(task.entity, task.entityName)} · ${task.requestedBy ?? t.product}`}
            aside={
              <small>
                <Time at={task.queuedTime} />
              </small>
            }
          />
        ))}
      </ol>
    </Card>
  );
}
