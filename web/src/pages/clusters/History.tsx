import { answer, api, on, type Schema } from "../../api/client";
import { tasks, tasksOf, type Cluster } from "../../api/store";
import { dateTime, sentence, term } from "../../format";
import { t } from "../../text";
import { Item } from "../../ui/Item";
import { ProblemNotice } from "../../ui/Notice";
import { Card, Loading } from "../../ui/Page";
import { Time } from "../../ui/Time";
import { useAsync } from "../../ui/useAsync";

export function ClusterHistory({ cluster }: { cluster: Cluster }) {
  const taskStates = tasksOf(cluster.id)
    .map((task) => task.state)
    .join();
  const { value, problem } = useAsync(
    () => answer(api.GET("/v1/clusters/{id}/history", on(cluster))),
    [cluster, taskStates],
  );
  if (!value) return problem ? <ProblemNotice problem={problem} /> : <Loading />;
  return (
    <Card title={t.tabs.history}>
      <ol class="items">
        {value.items.map((event) => (
          <Item
            key={keyOf(event)}
            state={event.level.toUpperCase()}
            title={<Subject event={event} />}
            text={sentence(event.message)}
            aside={
              <small>
                <Time at={event.time} />
              </small>
            }
          >
            <small>{[dateTime(event.time), event.user].filter(Boolean).join(" · ")}</small>
          </Item>
        ))}
      </ol>
    </Card>
  );
}

/** keyOf identifies an event, so that a link keeps its target and the focus when newer events arrive. */
const keyOf = ({ time, taskId, subject, message }: Schema["ClusterEvent"]) =>
  [time, taskId, subject, message].join();

function Subject({ event }: { event: Schema["ClusterEvent"] }) {
  const text = event.type === "node" ? event.subject : term(event.subject);
  return event.taskId ? <a href={tasks.href(event.taskId)}>{text}</a> : <>{text}</>;
}
