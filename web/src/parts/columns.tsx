// Columns and facts that many nouns share.
import type { Collection, Live } from "../api/collection";
import { hosts, projectName } from "../api/store";
import { term } from "../format";
import { t } from "../text";
import { Copyable } from "../ui/Copy";
import type { Fact } from "../ui/Page";
import { Status } from "../ui/Status";
import type { Column } from "../ui/Table";
import { Time } from "../ui/Time";
import { linkTo, projectLink } from "./links";

export function optional<T>(title: string, value: Column<T>["value"], cell?: Column<T>["cell"]): Column<T> {
  return { title, value, cell, layout: "optional" };
}

/** secondary keeps a column in narrow tables. Its values must make sense without the heading. */
export const secondary = <T,>(column: Column<T>): Column<T> => ({ ...column, layout: "secondary" });

export function nameColumn(collection: Collection): Column<Live> {
  return {
    title: t.field.name,
    layout: "wide",
    value: (row) => row.name,
    cell: (row) => <NameLink href={collection.href(row.id)} name={row.name} />,
  };
}

const keptEnding = 10; // characters, enough for "-worker-12"

/** NameLink shortens a name in the middle, because the names of a cluster's nodes differ only at the end. */
function NameLink({ href, name }: { href: string; name: string }) {
  // Without the label, screen readers would read the two parts as two words.
  return (
    <a href={href} aria-label={name}>
      <span class="name-start">{name.slice(0, -keptEnding)}</span>
      <span>{name.slice(-keptEnding)}</span>
    </a>
  );
}

export function stateColumn<T>(stateOf: (row: T) => string): Column<T> {
  return {
    title: t.field.state,
    value: (row) => term(stateOf(row)),
    cell: (row) => <Status state={stateOf(row)} />,
  };
}

export function timeColumn<T>(title: string, timeOf: (row: T) => number | undefined): Column<T> {
  return optional(title, timeOf, (row) => <Time at={timeOf(row)} />);
}

export const createdColumn = timeColumn<{ createdTime?: number }>(t.field.created, (row) => row.createdTime);

export const projectColumn = secondary(
  optional<{ projectId: string }>(
    t.field.project,
    (row) => projectName(row.projectId),
    (row) => projectLink(row.projectId),
  ),
);

export const hostColumn = secondary(
  optional<{ host?: string; hostId?: string }>(
    t.field.host,
    (row) => row.host,
    (row) => linkTo(hosts, row.hostId, row.host),
  ),
);

export function commonFacts(object: {
  id: string;
  createdTime?: number;
  deletionProtection?: boolean;
}): Fact[] {
  const { id, createdTime, deletionProtection } = object;
  return [
    [t.deletionProtection.title, deletionProtection && t.yes],
    [t.field.created, createdTime && <Time at={createdTime} />],
    [t.field.id, <Copyable text={id} />],
  ];
}

/** factsFrom shows a row of a table as facts, without the name and state that the title has. */
export function factsFrom<T>(columns: Column<T>[], row: T): Fact[] {
  return columns
    .filter((column) => column.layout !== "wide" && ![t.field.state, t.field.created].includes(column.title))
    .map(({ title, value, cell = value }) => [title, cell(row)]);
}
