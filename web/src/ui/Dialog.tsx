// Dialogs use the browser's own element, which traps and restores the focus. At most one is open.
import { signal } from "@preact/signals";
import type { RenderableProps, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { path } from "../router";
import { t } from "../text";
import { Button } from "./Button";
import { keepFocus } from "./focus";
import { Input, useSubmit, type Values } from "./Form";
import { ProblemNotice } from "./Notice";

const current = signal<VNode | null>(null);

export const openDialog = (dialog: VNode) => void (current.value = dialog);
export const closeDialog = () => void (current.value = null);

export function DialogOutlet() {
  useLayoutEffect(() => closeDialog, [path.value]);
  return current.value;
}

export function Dialog({ label, children }: RenderableProps<{ label: string }>) {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    return () => {
      keepFocus(); // The button that opened the dialog may be gone.
      dialog?.close();
    };
  }, []);
  // A press on the backdrop has the dialog itself as its target.
  const onMouseDown = (event: Event) => event.target === ref.current && closeDialog();
  return (
    <dialog ref={ref} aria-label={label} onCancel={closeDialog} onMouseDown={onMouseDown}>
      {children}
    </dialog>
  );
}

/** InfoDialog shows something, and has nothing to submit. */
export function InfoDialog({ title, children }: RenderableProps<{ title: string }>) {
  return (
    <Dialog label={title}>
      <div class="stack">
        <h2>{title}</h2>
        {children}
        <footer class="actions">
          <Button onClick={closeDialog}>{t.close}</Button>
        </footer>
      </div>
    </Dialog>
  );
}

interface FormProps {
  title: string;
  description?: string;
  verb: string;
  /** The label of the button that closes the dialog. */
  dismiss?: string;
  /** The name that the user must type, if the action destroys data. */
  destroys?: string;
  /** Set while the form cannot be submitted yet. */
  waits?: boolean;
  send: (values: Values) => Promise<unknown>;
}

/** FormDialog closes when its request succeeds. Otherwise it shows the error until the input changes. */
export function FormDialog({
  title,
  description,
  verb,
  dismiss = t.cancel,
  destroys,
  waits = false,
  send,
  children,
}: RenderableProps<FormProps>) {
  const [typed, setTyped] = useState("");
  const { busy, problem, onSubmit, clearProblem } = useSubmit(async (values) => {
    const self = current.value;
    await send(values);
    if (current.value === self) closeDialog();
  });
  return (
    <Dialog label={title}>
      <form class="stack" onSubmit={onSubmit} onInput={problem && clearProblem}>
        <header>
          <h2>{title}</h2>
          {description && <p class="muted">{description}</p>}
        </header>
        {children}
        {destroys && <Input label={t.typeToConfirm(destroys)} value={typed} onValue={setTyped} autofocus />}
        <ProblemNotice problem={problem} />
        <footer class="actions">
          <Button onClick={closeDialog}>{dismiss}</Button>
          <Button
            type="submit"
            variant={destroys ? "danger" : "primary"}
            aria-busy={busy}
            disabled={waits || typed !== (destroys ?? "")}
          >
            {verb}
          </Button>
        </footer>
      </form>
    </Dialog>
  );
}
