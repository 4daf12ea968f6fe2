import type { Schema } from "../api/client";
import { sentence, term } from "../format";
import { sortBy } from "../lists";
import { t } from "../text";
import { Item } from "../ui/Item";
import { Card } from "../ui/Page";
import { Time } from "../ui/Time";

/** Conditions shows an object's health. While it is starting, unmet conditions are no warning. */
export function Conditions({
  of,
  starting,
}: {
  of: { conditions?: Schema["Condition"][] };
  starting?: boolean;
}) {
  if (!of.conditions?.length) return null;
  return (
    <Card title={t.health}>
      <ul class="items">
        {sortBy(of.conditions, (c) => term(c.type)).map(
          ({ type, status, message = "", action, time, observedTime }) => (
            <Item
              key={type}
              state={starting && status === "False" ? "QUEUED" : status}
              title={term(type)}
              text={sentence(message)}
              aside={
                <small>
                  {observedTime && `${t.condition.changed} `}
                  <Time at={time} />
                </small>
              }
            >
              {action && <span>{sentence(action)}</span>}
              {observedTime && (
                <small>
                  {t.condition.checked} <Time at={observedTime} />
                </small>
              )}
            </Item>
          ),
        )}
      </ul>
    </Card>
  );
}
