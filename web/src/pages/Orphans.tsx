import { on } from "../api/client";
import { orphans, type Orphan } from "../api/store";
import { term } from "../format";
import { commonFacts, factsFrom, hostColumn, nameColumn, optional, timeColumn } from "../parts/columns";
import { deleteAction, detail, ListPage } from "../parts/section";
import { t } from "../text";
import { ProblemNotice } from "../ui/Notice";
import { Facts, Page } from "../ui/Page";
import type { Column } from "../ui/Table";
import { Time } from "../ui/Time";
import { orphanSection } from "./orphanSection";

export const OrphanList = () => <ListPage of={orphanSection} columns={columns} />;

export const OrphanDetail = detail(orphans, OrphanPage);

const columns: Column<Orphan>[] = [
  nameColumn(orphans),
  { title: t.orphan.cause, value: (orphan) => t.orphan.causes[orphan.cause] ?? orphan.cause },
  optional(t.field.type, (orphan) => term(orphan.disk ? "persistent-disk" : "vm")),
  hostColumn,
  timeColumn(t.orphan.found, (orphan) => orphan.since),
  optional(
    t.orphan.due,
    (orphan) => orphan.removeAfter,
    (orphan) => (orphan.held ? t.orphan.held : <Time at={orphan.removeAfter} />),
  ),
];

function OrphanPage({ of: orphan }: { of: Orphan }) {
  const remove = deleteAction(orphan, t.orphan.deleteHelp, (api) =>
    api.DELETE("/v1/orphans/{id}", on(orphan)),
  );
  return (
    <Page title={orphan.name} parent={orphanSection} actions={[remove]}>
      <ProblemNotice problem={orphan.error} />
      <Facts facts={[...factsFrom(columns, orphan), ...commonFacts(orphan)]} />
    </Page>
  );
}
