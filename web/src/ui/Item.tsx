import type { ComponentChildren, RenderableProps } from "preact";
import { term } from "../format";
import { ToneIcon, toneOf } from "./Status";

interface Props {
  state: string;
  title: ComponentChildren;
  text?: ComponentChildren;
  aside?: ComponentChildren;
}

/** Item is an entry of a list with the class "items". An ordered list looks like a timeline. */
export function Item({ state, title, text, aside, children }: RenderableProps<Props>) {
  return (
    <li>
      <span role="img" aria-label={term(state)} title={term(state)}>
        <ToneIcon tone={toneOf(state)} />
      </span>
      <div class="item-text">
        <strong>{title}</strong>
        {text && <span class="muted">{text}</span>}
        {children}
      </div>
      {aside}
    </li>
  );
}
