// Links to the manual. They open a new tab, so that a half-filled form stays as it is.
import type { RenderableProps } from "preact";
import { sentence } from "../format";
import { t } from "../text";

export function ManualLink({ to = "", children }: RenderableProps<{ to?: string }>) {
  return (
    <a href={`/manual${to}`} target="_blank">
      {children}
    </a>
  );
}

/** The server's messages point to the manual with these words. */
const pointer = /\/manual(\/[\w/#-]+) on the server/;

/** NextAction shows the server's advice, with links in place of its pointers to the manual. */
export function NextAction({ action }: { action: string }) {
  const parts = sentence(action).split(pointer);
  return (
    <p>
      {parts.map((part, i) =>
        i % 2 ? (
          <ManualLink key={i} to={part}>
            {t.manual.inSentence}
          </ManualLink>
        ) : (
          part
        ),
      )}
    </p>
  );
}
