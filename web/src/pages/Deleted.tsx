import { ArchiveRestore, Trash2 } from "lucide-preact";
import { answer, api, on, type Schema } from "../api/client";
import { can, type Live } from "../api/collection";
import { collections, deleted } from "../api/store";
import { dateTime, term } from "../format";
import { sortBy } from "../lists";
import { ChangeDialog } from "../parts/ChangeDialog";
import { optional, secondary, timeColumn } from "../parts/columns";
import { NameInput, projectOptions } from "../parts/fields";
import { showObject } from "../parts/section";
import { t } from "../text";
import { deletedTexts as text } from "../texts/deleted";
import { Actions, type Action } from "../ui/Actions";
import { FormDialog, openDialog } from "../ui/Dialog";
import { Select, type Values } from "../ui/Form";
import { Notice } from "../ui/Notice";
import { Empty, Loading, Page } from "../ui/Page";
import { FilterTable, type Column } from "../ui/Table";
import { useAsync } from "../ui/useAsync";

type Deleted = Live<Schema["Deleted"]>;

const columns: Column<Deleted>[] = [
  { title: t.field.name, layout: "wide", value: (kept) => kept.claim ?? kept.name },
  { title: t.field.type, value: (kept) => term(kept.object) },
  secondary({ title: t.field.project, value: (kept) => kept.project }),
  secondary(timeColumn(text.when, (kept) => kept.deletedTime)),
  secondary(optional(text.by, (kept) => kept.deletedBy)),
  {
    title: text.until,
    value: (kept) => kept.keptUntil,
    cell: (kept) => (kept.keptUntil > Date.now() ? dateTime(kept.keptUntil) : text.whileDisks),
  },
  {
    title: t.actions,
    layout: "wide",
    value: () => "",
    cell: (kept) => <Actions actions={actionsOf(kept)} />,
  },
];

export default function DeletedList() {
  const isOff = useAsync(() => answer(api.GET("/v1/info")), []).value?.undoDays === 0;
  return (
    <Page title={t.deleted} summary={text.summary}>
      {isOff && <Notice tone="warn" title={text.off} />}
      <FilterTable
        label={t.deleted}
        rows={sortBy(deleted.all, (kept) => -kept.deletedTime)}
        columns={columns}
        empty={deleted.synced ? <Empty icon={ArchiveRestore} title={text.empty} /> : <Loading />}
      />
    </Page>
  );
}

function actionsOf(kept: Deleted): Action[] {
  const purge = (
    <ChangeDialog
      title={`${text.purge} ${kept.name}`}
      description={text.purgeHelp}
      verb={text.purge}
      destroys={kept.name}
      change={(api) => api.DELETE("/v1/deleted/{id}", on(kept))}
    />
  );
  return [
    {
      label: text.restore,
      icon: ArchiveRestore,
      when: can("change", kept),
      run: () => openDialog(<Restore kept={kept} />),
    },
    { label: text.purge, icon: Trash2, when: can("delete", kept), run: () => openDialog(purge) },
  ];
}

function Restore({ kept }: { kept: Deleted }) {
  // Backups and disks can have gone since the stream has delivered the record.
  const source = useAsync(() => answer(api.GET("/v1/deleted/{id}", on(kept))), [kept.id]).value?.source;
  const projects = projectOptions().filter(([id]) => id === kept.projectId || can("use", kept));

  async function send(values: Values) {
    const body = { name: values("name"), projectId: values("project") };
    const { entity } = await answer(api.POST("/v1/deleted/{id}/restore", { ...on(kept), body }));
    const collection = collections.get(entity.kind);
    if (collection) showObject(collection, entity.id);
  }

  return (
    <FormDialog
      title={`${text.restore} ${kept.name}`}
      description={text.restoreHelp}
      verb={text.restore}
      send={send}
    >
      {source && <p>{text.from(source)}</p>}
      <NameInput defaultValue={kept.name} />
      <Select
        label={t.field.project}
        name="project"
        required
        options={sortBy(projects, ([id]) => (id === kept.projectId ? 0 : 1))}
      />
    </FormDialog>
  );
}
