import type { LucideIcon } from "lucide-preact";
import { useLayoutEffect } from "preact/hooks";
import type { Api } from "../api/client";
import { Button, type Variant } from "./Button";
import { keepFocus } from "./focus";
import { toastError } from "./toast";

/** An Action is something that the user can do, with a button or from the command palette. */
export interface Action {
  label: string;
  /** The action is offered only if the user's role and the object's state allow it. */
  when: boolean;
  run: () => unknown;
  icon?: LucideIcon;
  variant?: Variant;
  /** How to do it without its own dialog, for several objects at once. */
  bulk?: {
    send: () => Promise<unknown>;
    description?: string;
    /** Set if the user must confirm. A function sends the same request with another client, for a preview. */
    destroys?: true | ((api: Api) => Promise<unknown>);
  };
}

export async function perform(action: Pick<Action, "run">) {
  try {
    await action.run();
  } catch (error) {
    toastError(error);
  }
}

export function Actions({ actions }: { actions: Action[] }) {
  return (
    <div class="actions">
      {actions
        .filter((action) => action.when)
        .map((action) => (
          <ActionButton key={action.label} action={action} />
        ))}
    </div>
  );
}

function ActionButton({ action }: { action: Action }) {
  // An action often changes the object's state, which removes its own button.
  useLayoutEffect(() => keepFocus, []);
  return (
    <Button icon={action.icon} variant={action.variant} onClick={() => perform(action)}>
      {action.label}
    </Button>
  );
}
