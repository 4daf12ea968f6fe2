import type { Cluster } from "../../api/store";
import { NumberInput } from "../../parts/fields";
import { t } from "../../text";
import { Checkbox, type Values } from "../../ui/Form";

const defaultMinutes = 30;
const maxMinutes = 24 * 60;

export interface Drain {
  force: boolean;
  drainTimeoutSeconds: number;
}

export const drainFrom = (values: Values): Drain => ({
  force: Boolean(values("force")),
  drainTimeoutSeconds: 60 * Number(values("drainMinutes")),
});

/** DrainOptions are the fields of every dialog that removes nodes. A resume starts from the failed task's. */
export function DrainOptions({ resumed }: { resumed?: Cluster }) {
  const text = t.cluster.drain;
  const seconds = resumed?.drainTimeoutSeconds;
  return (
    <details>
      <summary>{text.title}</summary>
      <div class="stack">
        <NumberInput
          name="drainMinutes"
          label={text.timeout}
          hint={text.timeoutHint}
          initial={seconds ? Math.ceil(seconds / 60) : defaultMinutes}
          min={1}
          max={maxMinutes}
        />
        {resumed?.forceDrain ? (
          <p class="muted">{text.stillForced}</p>
        ) : (
          <Checkbox name="force" label={text.force} hint={text.forceHint} />
        )}
      </div>
    </details>
  );
}
