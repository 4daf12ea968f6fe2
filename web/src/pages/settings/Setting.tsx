import type { ComponentChildren, RenderableProps } from "preact";
import { api, theDeployment, type Schema } from "../../api/client";
import { canOnSystem } from "../../api/stream";
import { t } from "../../text";
import { Actions } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import type { Values } from "../../ui/Form";
import { Card } from "../../ui/Page";

export function changeSettings(body: Schema["DeploymentUpdateSpec"]) {
  return api.PATCH("/v1/deployments/{id}", { ...theDeployment, body });
}

interface Props {
  title: string;
  help: string;
  fields: ComponentChildren;
  send: (values: Values) => Promise<unknown>;
}

/** Setting shows a value, with a button that opens its fields in a dialog. */
export function Setting({ title, help, fields, send, children }: RenderableProps<Props>) {
  const run = () =>
    openDialog(
      <FormDialog title={title} description={help} verb={t.save} send={send}>
        {fields}
      </FormDialog>,
    );
  return (
    <Card
      title={title}
      aside={<Actions actions={[{ label: t.settings.change, when: canOnSystem("change"), run }]} />}
    >
      {children || <p class="muted">{t.settings.notSet}</p>}
    </Card>
  );
}

/** pairs lists the values that are set, and returns nothing if none is. */
export function pairs(all: [string, string | undefined][]) {
  const set = all.filter(([, value]) => value);
  if (set.length === 0) return undefined;
  return (
    <dl class="facts">
      {set.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
