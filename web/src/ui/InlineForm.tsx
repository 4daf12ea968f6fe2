import type { RenderableProps } from "preact";
import { Button } from "./Button";
import { useSubmit, type Values } from "./Form";
import { ProblemNotice } from "./Notice";

interface Props {
  verb: string;
  send: (values: Values) => Promise<unknown>;
}

/** InlineForm is like FormDialog, as a part of a page. */
export function InlineForm({ verb, send, children }: RenderableProps<Props>) {
  const { busy, problem, onSubmit, clearProblem } = useSubmit(send);
  return (
    <form class="stack" onSubmit={(event) => void onSubmit(event)} onInput={problem && clearProblem}>
      {children}
      <ProblemNotice problem={problem} />
      <div class="actions">
        <Button type="submit" variant="primary" aria-busy={busy}>
          {verb}
        </Button>
      </div>
    </form>
  );
}
