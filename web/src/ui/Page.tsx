// The layout of a page and its sections.
import { signal } from "@preact/signals";
import type { LucideIcon } from "lucide-preact";
import { createContext, type ComponentChildren, type RenderableProps } from "preact";
import { useContext, useId, useLayoutEffect, useRef } from "preact/hooks";
import { sentence } from "../format";
import { param, path } from "../router";
import { t } from "../text";
import { Actions, type Action } from "./Actions";
import { Notice } from "./Notice";
import { Status } from "./Status";

/** pageActions are the actions of the current page, for the command palette. */
export const pageActions = signal<Action[]>([]);

/** Warnings are the server's warnings about the object that a page shows. */
export const Warnings = createContext<string[]>([]);

/** CommonActions are those that the pages of all objects have. */
export const CommonActions = createContext<Action[]>([]);

interface Props {
  title: string;
  parent?: { path: string; title: string };
  state?: string;
  summary?: ComponentChildren;
  actions?: Action[];
}

export function Page({ title, parent, state, summary, actions: own = [], children }: RenderableProps<Props>) {
  const warnings = useContext(Warnings);
  const actions = [...own, ...useContext(CommonActions)];
  const header = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => {
    document.title = `${title} · ${t.product}`;
    pageActions.value = actions;
  });
  // Moving the focus makes screen readers announce the new page.
  useLayoutEffect(() => {
    const first = document.querySelector<HTMLElement>("main [autofocus]") ?? header.current;
    first?.focus({ preventScroll: true });
  }, []);

  return (
    <div class="page">
      <header>
        <div>
          <div class="title">
            {parent && <a href={parent.path}>{parent.title}</a>}
            <h1 ref={header} tabIndex={-1}>
              {title}
            </h1>
            {state && (
              <span role="status" aria-label={t.field.state}>
                <Status state={state} />
              </span>
            )}
          </div>
          {summary && <p class="muted">{summary}</p>}
        </div>
        <Actions actions={actions} />
      </header>
      {warnings.map((warning) => (
        <Notice key={warning} tone="warn" title={sentence(warning)} />
      ))}
      {children}
    </div>
  );
}

export function Card({
  title,
  aside,
  children,
}: RenderableProps<{ title: ComponentChildren; aside?: ComponentChildren }>) {
  const id = useId();
  return (
    <section class="card" aria-labelledby={id}>
      <header>
        <h2 id={id}>{title}</h2>
        {aside}
      </header>
      {children}
    </section>
  );
}

/** Split has a wide and a narrow column. On small screens, the narrow one comes last. */
export function Split({ side, children }: RenderableProps<{ side: ComponentChildren }>) {
  return (
    <div class="split">
      <div class="stack">{children}</div>
      <div class="stack">{side}</div>
    </div>
  );
}

export type Fact = [label: string, value: ComponentChildren];

/** Facts lists the properties of an object, except those without a value. */
export function Facts({
  title = t.details,
  facts,
  children,
}: RenderableProps<{ title?: string; facts: Fact[] }>) {
  return (
    <Card title={title}>
      <dl class="facts">
        {facts
          .filter(([, value]) => value || value === 0)
          .map(([label, value]) => (
            <div key={label}>
              <dt>{label}</dt>
              <dd>{value}</dd>
            </div>
          ))}
      </dl>
      {children}
    </Card>
  );
}

export function Empty({
  icon: Icon,
  title,
  children,
}: RenderableProps<{ icon?: LucideIcon; title: string }>) {
  return (
    <div class="empty">
      {Icon && <Icon />}
      <strong>{title}</strong>
      {children}
    </div>
  );
}

/** Loading stays invisible unless the wait is long enough to notice. */
export function Loading() {
  return (
    <p class="empty loading" aria-busy="true">
      {t.loading}
    </p>
  );
}

type TabName = keyof typeof t.tabs;

/** Tabs shows the part that the address names, or the first one. It skips parts that are false. */
export function Tabs(parts: Partial<Record<TabName, ComponentChildren>>) {
  const names = (Object.keys(parts) as TabName[]).filter((name) => parts[name]);
  const current = names.find((name) => name === param("tab")) ?? names[0];
  return (
    <>
      <nav class="tabs" aria-label={t.nav.tabs}>
        {names.map((name, i) => (
          <a
            key={name}
            href={i === 0 ? path.value : `?tab=${name}`}
            aria-current={name === current && "page"}
          >
            {t.tabs[name]}
          </a>
        ))}
      </nav>
      <div class="stack" key={current}>
        {current && parts[current]}
      </div>
    </>
  );
}
