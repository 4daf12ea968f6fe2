import { signal } from "@preact/signals";
import { X } from "lucide-preact";
import { problemOf, type Problem } from "../api/client";
import { t } from "../text";
import { IconButton } from "./Button";
import { Notice, ProblemNotice } from "./Notice";

const current = signal<string | Problem | undefined>(undefined);
const dismiss = () => (current.value = undefined);

/** toast confirms an action for a few seconds. */
export function toast(message: string) {
  current.value = message;
  setTimeout(() => current.value === message && dismiss(), 5000);
}

/** toastError shows an error until the user dismisses it. */
export function toastError(error: unknown) {
  current.value = problemOf(error);
}

export function Toasts() {
  const shown = current.value;
  return (
    <div role="status">
      {shown && (
        <div class="toast">
          {typeof shown === "string" ? (
            <Notice tone="good" title={shown} />
          ) : (
            <ProblemNotice problem={shown} />
          )}
          <IconButton icon={X} label={t.close} onClick={dismiss} />
        </div>
      )}
    </div>
  );
}
