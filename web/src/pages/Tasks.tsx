import { ListChecks } from "lucide-preact";
import { answer, api, on } from "../api/client";
import { tasks, type Task } from "../api/store";
import { term } from "../format";
import { commonFacts, factsFrom, optional, secondary, stateColumn, timeColumn } from "../parts/columns";
import { entityLink, entityName, linkTo } from "../parts/links";
import { newestFirst, Progress } from "../parts/Progress";
import { ListPage, NotFound, section, type Section } from "../parts/section";
import { taskState } from "../parts/states";
import { Timeline } from "../parts/Timeline";
import { t } from "../text";
import { Facts, Loading, Page, Split } from "../ui/Page";
import type { Column } from "../ui/Table";
import { Elapsed } from "../ui/Time";
import { useAsync } from "../ui/useAsync";

export const taskSection: Section<Task> = section({
  ...t.task,
  icon: ListChecks,
  collection: tasks,
  List: () => <ListPage of={taskSection} columns={columns} rows={newestFirst(tasks.all)} />,
  Detail: TaskPage,
});

const columns: Column<Task>[] = [
  {
    title: t.field.operation,
    layout: "wide",
    value: (task) => term(task.operation),
    cell: (task) => linkTo(tasks, task.id, term(task.operation)),
  },
  stateColumn(taskState),
  secondary(
    optional(
      t.field.object,
      (task) => entityName(task.entity, task.entityName),
      (task) => entityLink(task.entity, entityName(task.entity, task.entityName)),
    ),
  ),
  secondary(optional(t.field.user, (task) => task.requestedBy ?? t.product)),
  secondary(timeColumn(t.field.started, (task) => task.queuedTime)),
  optional(
    t.task.duration,
    (task) => (task.endTime ?? Date.now()) - task.queuedTime,
    (task) => <Elapsed of={task} />,
  ),
];

function TaskPage({ id }: { id: string }) {
  const recent = tasks.get(id);
  const stored = useAsync(() => answer(api.GET("/v1/tasks/{id}", on({ id }))), [id, Boolean(recent)]);
  const task = recent ?? stored.value;
  if (!task) return stored.problem ? <NotFound back={tasks.path} /> : <Loading />;
  return (
    <Page title={term(task.operation)} parent={taskSection} state={taskState(task)}>
      <Split side={<Facts facts={[...factsFrom(columns, task), ...commonFacts(task)]} />}>
        <Progress task={task} title={t.task.steps} />
        <Timeline key={task.id} task={task} />
      </Split>
    </Page>
  );
}
