import { answer, api, on, type Schema } from "../api/client";
import type { Task } from "../api/store";
import { groupBy } from "../lists";
import { t } from "../text";
import { ProblemNotice } from "../ui/Notice";
import { Card } from "../ui/Page";
import { Elapsed } from "../ui/Time";
import { useAsync, useTick } from "../ui/useAsync";
import { stepName } from "./Progress";
import { isOpen } from "./states";

/** Timeline shows when each step of a task ran, and what each node did. */
export function Timeline({ task }: { task: Task }) {
  const tick = useTick(2000);
  const { value: line, problem } = useAsync(
    () => answer(api.GET("/v1/tasks/{id}/timeline", on(task))),
    [task.id, isOpen(task) && tick],
  );
  if (!line || line.endTime === line.startTime) return <ProblemNotice problem={problem} />;
  return (
    <Card title={t.task.timeline}>
      {[...groupBy(line.spans, (span) => span.node ?? "")].map(([node, spans]) => (
        <div key={node} class="timeline">
          {node && <h3>{node}</h3>}
          <ol aria-label={node || t.task.timeline}>
            {spans.map((span) => (
              <Bar line={line} span={node ? span : { ...span, title: stepName(task, span.title) }} />
            ))}
          </ol>
        </div>
      ))}
      {line.omittedNodes && <small>{t.task.omittedNodes(line.omittedNodes)}</small>}
    </Card>
  );
}

function Bar({ line, span }: { line: Schema["Timeline"]; span: Schema["Span"] }) {
  const share = (time: number) => `${(100 * time) / (line.endTime - line.startTime)}%`;
  return (
    <li data-state={span.state}>
      <span>
        {span.title}
        {span.attempts && t.task.attempt(span.attempts)}
        {span.state === "ERROR" && t.task.spanFailed}
        {span.state === "STARTED" && t.task.spanOpen}
      </span>
      <div>
        <i
          style={{
            marginLeft: share(span.startTime - line.startTime),
            width: share(span.endTime - span.startTime),
          }}
        />
      </div>
      <Elapsed of={{ startedTime: span.startTime, endTime: span.endTime }} />
    </li>
  );
}
