import { Check, Copy } from "lucide-preact";
import { useState } from "preact/hooks";
import { t } from "../text";
import { IconButton } from "./Button";
import { toastError } from "./Toasts";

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
