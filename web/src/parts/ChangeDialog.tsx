// Dialogs for requests that may destroy something. Only the server decides what.
import type { ComponentProps, RenderableProps } from "preact";
import { api, type Api } from "../api/client";
import { FormDialog } from "../ui/Dialog";
import type { Values } from "../ui/Form";
import { lazy } from "../ui/lazy";
import { Notice } from "../ui/Notice";
import { useAsync } from "../ui/useAsync";

/** A Change sends one request with the client that it gets, which may be one that only previews it. */
export type Change = (api: Api, values: Values) => Promise<unknown>;

const loadLosses = () => import("./Losses");
export const Losses = lazy(loadLosses);

interface Props extends Omit<ComponentProps<typeof FormDialog>, "send"> {
  change: Change;
  /** Runs when the server has accepted the change. */
  then?: () => void;
  /** Why the server would refuse the change, if the page knows that. */
  blocker?: string | false;
}

export function ChangeDialog({ change, then, blocker, children, ...dialog }: RenderableProps<Props>) {
  // Without a name to type, only Losses can stop the form.
  const isGuarded = Boolean(useAsync(loadLosses, []).value ?? dialog.destroys);

  return (
    <FormDialog {...dialog} waits={!isGuarded} send={(values) => change(api, values).then(then)}>
      {children}
      {blocker ? <Notice tone="warn" title={blocker} /> : <Losses of={[change]} asks={!dialog.destroys} />}
    </FormDialog>
  );
}
