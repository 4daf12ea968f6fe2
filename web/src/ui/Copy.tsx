import { Check, Copy } from "lucide-preact";
import { useState } from "preact/hooks";
import { t } from "../text";
import { IconButton } from "./Button";
import { toastError } from "./toast";

/** Copyable shows a value, or a block of commands, with a button that copies it. */
export function Copyable({ text, block }: { text: string; block?: boolean }) {
  const [copied, setCopied] = useState(false);
  return (
    <div class={block ? "copyable block" : "copyable"}>
      <code>{text}</code>
      <IconButton
        icon={copied ? Check : Copy}
        label={copied ? t.copied : t.copy}
        onClick={() => navigator.clipboard.writeText(text).then(() => setCopied(true), toastError)}
        onBlur={() => setCopied(false)}
      />
    </div>
  );
}

/** SameCommand shows the command that does the same as a form, whose name may differ from the button's. */
export function SameCommand({ text }: { text: string }) {
  return (
    <details>
      <summary>{t.createCluster.command}</summary>
      <Copyable block text={text} />
    </details>
  );
}
