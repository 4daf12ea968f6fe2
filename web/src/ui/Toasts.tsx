import { X } from "lucide-preact";
import { t } from "../text";
import { IconButton } from "./Button";
import { Notice, ProblemNotice } from "./Notice";
import { currentToast, dismissToast } from "./toast";

export function Toasts() {
  const shown = currentToast.value;
  return (
    <div role="status">
      {shown && (
        <div class="toast">
          {typeof shown === "string" ? (
            <Notice tone="good" title={shown} />
          ) : (
            <ProblemNotice problem={shown} />
          )}
          <IconButton icon={X} label={t.close} onClick={dismissToast} />
        </div>
      )}
    </div>
  );
}
