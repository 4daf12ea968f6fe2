// What the pages of all nouns have in common.
import { SearchX, Shield, Trash2, type LucideIcon } from "lucide-preact";
import type { FunctionComponent, RenderableProps } from "preact";
import { useRef } from "preact/hooks";
import { answer, api, on, type Api } from "../api/client";
import { can, type Collection, type Live, type Stored } from "../api/collection";
import type { Task } from "../api/store";
import { navigate } from "../router";
import { t } from "../text";
import { Actions, type Action } from "../ui/Actions";
import { openDialog } from "../ui/Dialog";
import { CommonActions, Empty, Loading, Page, Warnings } from "../ui/Page";
import { FilterTable, type Column } from "../ui/Table";
import { useAsync } from "../ui/useAsync";
import { ChangeDialog } from "./ChangeDialog";
import { fileAction } from "./files";
import { useSelection } from "./selection";

/** A Destination is a page that the navigation and the command palette lead to. */
export interface Destination {
  title: string;
  icon: LucideIcon;
  path: string;
  List: FunctionComponent;
  /** Further words that find it in the command palette. */
  keywords?: string;
  /** Whether the user's role has access. Default: true. */
  allowed?: () => boolean;
  /** Whether the navigation shows it. Default: true. */
  listed?: () => boolean;
  create?: () => Action;
}

/** A Section is an entry of the navigation: the list of a noun, and a page for each object. */
export interface Section<T extends Stored = Stored> extends Destination {
  summary: string;
  empty: string;
  collection: Collection<T>;
  Detail: FunctionComponent<{ id: string }>;
  /** What an empty list says about the next step. */
  Hint?: FunctionComponent;
}

export function section<T extends Stored>(fields: Omit<Section<T>, "path">): Section<T> {
  return { ...fields, path: fields.collection.path };
}

export function ListPage<T extends Stored>({
  of,
  columns,
  rows = of.collection.all,
  actionsOf,
  children,
}: RenderableProps<{
  of: Section<T>;
  columns: Column<Live<T>>[];
  rows?: Live<T>[];
  actionsOf?: (object: Live<T>) => Action[];
}>) {
  const { column, toolbar } = useSelection(actionsOf ?? (() => []));
  const withTools = actionsOf && rows.some((row) => can("delete", row));
  return (
    <Page
      title={of.title}
      summary={of.summary}
      actions={of.create && [{ ...of.create(), variant: "primary" }]}
    >
      {children}
      <FilterTable
        label={of.title}
        rows={rows}
        columns={withTools ? [...columns, column] : columns}
        toolbar={toolbar}
        empty={<Nothing in={of}>{of.Hint && <of.Hint />}</Nothing>}
      />
    </Page>
  );
}

/** Nothing takes the place of an empty list, but only once the list is known to be empty. */
export function Nothing({ in: section, children }: RenderableProps<{ in: Section }>) {
  if (!section.collection.synced) return <Loading />;
  return (
    <Empty icon={section.icon} title={section.empty}>
      {children}
    </Empty>
  );
}

// The answer to a request can arrive before the stream has the new object.
let justCreated: string | undefined;

/** showObject goes to the page of an object that the stream may not have delivered yet. */
export function showObject(collection: Collection, id: string) {
  justCreated = id;
  navigate(collection.href(id));
}

/** showCreated goes to the page of the object that a request creates. */
export async function showCreated(collection: Collection, request: Promise<{ data?: Task }>) {
  const task = await answer(request);
  showObject(collection, task.entity.id);
  return task;
}

/**
 * detail returns a component that shows the page of an object while the object exists. With get,
 * a deep link need not wait for a long snapshot: only the page's actions wait for the stream.
 */
export function detail<T extends Stored>(
  collection: Collection<T>,
  View: FunctionComponent<{ of: Live<T> }>,
  get?: (object: Stored) => Promise<{ data?: T }>,
) {
  return ({ id }: { id: string }) => {
    const lastName = useRef<string>(undefined);
    const waiting = !collection.synced && !collection.get(id);
    const early = useAsync(async () => (waiting ? get?.({ id }) : undefined), [id]).value?.data;
    const object = waiting && early ? collection.toLive(early) : collection.get(id);
    if (object) {
      lastName.current = object.name;
      if (id === justCreated) justCreated = undefined;
      return (
        <Warnings.Provider value={(object as { warnings?: string[] }).warnings ?? []}>
          <CommonActions.Provider value={[fileAction(collection.kind, object)]}>
            <View of={object} />
          </CommonActions.Provider>
        </Warnings.Provider>
      );
    }
    if (!collection.synced || id === justCreated) return <Loading />;
    return <NotFound deleted={lastName.current} back={collection.path} />;
  };
}

export function NotFound({ deleted, back = "/" }: { deleted?: string; back?: string }) {
  return (
    <Page title={deleted ?? t.notFound.title}>
      <Empty
        icon={deleted ? Trash2 : SearchX}
        title={deleted ? t.notFound.deleted(deleted) : t.notFound.text}
      >
        <Actions
          actions={[
            {
              label: back === "/" ? t.notFound.home : t.notFound.list,
              when: true,
              run: () => navigate(back),
            },
          ]}
        />
      </Empty>
    </Page>
  );
}

interface DeleteOptions {
  when?: boolean;
  /** Why the server will probably refuse. The user can still try, because the page knows less. */
  blocker?: string | false;
}

/** stillHas describes the objects that prevent a deletion, given their lists by noun. */
export function stillHas(object: Live, contents: Partial<Record<keyof typeof t.counts, unknown[]>>) {
  const counts = Object.entries(contents)
    .filter(([, list]) => list.length > 0)
    .map(([noun, list]) => t.counts[noun as keyof typeof t.counts](list.length));
  return counts.length > 0 && t.stillHas(object.name, counts.join(", "));
}

/** deleteAction asks for the object's name before it sends the request. */
export function deleteAction(
  object: Live,
  description: string,
  change: (api: Api) => Promise<unknown>,
  { when = true, blocker }: DeleteOptions = {},
): Action {
  return {
    label: t.delete,
    icon: Trash2,
    when: when && can("delete", object),
    bulk: { send: () => change(api), description, destroys: change },
    run: () =>
      openDialog(
        <ChangeDialog
          title={t.deleteTitle(object.name)}
          description={description}
          verb={t.delete}
          destroys={object.name}
          change={change}
          blocker={blocker}
        />,
      ),
  };
}

/** protectAction turns deletion protection on, or off if the user owns the object. */
export function protectAction(object: Live & { deletionProtection?: boolean }, noun: Protectable): Action {
  const wanted = !object.deletionProtection;
  const forOthers = wanted && noun !== "clusters" ? "change" : "grant";
  return {
    label: wanted ? t.deletionProtection.protect : t.deletionProtection.unprotect,
    icon: Shield,
    when: can(noun.endsWith("backups") ? "delete" : forOthers, object),
    run: () => api.PATCH(`/v1/${noun}/{id}`, { ...on(object), body: { deletionProtection: wanted } }),
  };
}

type Protectable = "backups" | "data-backups" | "clusters" | "disks" | "vms";
