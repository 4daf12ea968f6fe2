import { Lock } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { t } from "../text";

/** final returns the hint of a field whose value cannot change later. */
export function final(hint?: ComponentChildren) {
  return (
    <>
      {hint}
      <span class="final">
        <Lock />
        {t.final}
      </span>
    </>
  );
}
