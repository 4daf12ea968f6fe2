// The actions of a list's rows, for one row or for several at once.
import { Ellipsis } from "lucide-preact";
import { useRef, useState } from "preact/hooks";
import { ApiError, problemOf } from "../api/client";
import { causeOf } from "../format";
import { groupBy } from "../lists";
import { t } from "../text";
import { Actions, type Action } from "../ui/Actions";
import { IconButton } from "../ui/Button";
import { closeDialog, FormDialog, InfoDialog, openDialog } from "../ui/Dialog";
import { Notice } from "../ui/Notice";
import type { Column } from "../ui/Table";
import { Losses } from "./ChangeDialog";

interface Row {
  id: string;
  name: string;
}

const namesOf = (rows: Row[]) => rows.map((row) => row.name).join(", ");

/** useSelection returns a column with each row's checkbox and menu, and the toolbar for the checked rows. */
export function useSelection<T extends Row>(actionsOf: (row: T) => Action[]) {
  const [ids, setIds] = useState(new Set<string>());
  const offered = (row: T) => actionsOf(row).filter((action) => action.when);
  const selectable = (row: T) => offered(row).some((action) => action.bulk);
  const select = (rows: T[]) => setIds(new Set(rows.map((row) => row.id)));
  function toggle({ id }: T) {
    const next = new Set(ids);
    if (!next.delete(id)) next.add(id);
    setIds(next);
  }

  const column: Column<T> = {
    title: t.actions,
    layout: "tools",
    value: () => undefined,
    cell: (row) => (
      <div class="actions">
        <RowMenu name={row.name} actions={offered(row)} />
        {selectable(row) && (
          <input
            type="checkbox"
            aria-label={t.selection.select(row.name)}
            checked={ids.has(row.id)}
            onChange={() => toggle(row)}
          />
        )}
      </div>
    ),
  };

  // Rows that the filter hides are left alone, even if they are checked.
  function toolbar(found: T[]) {
    const rows = found.filter((row) => ids.has(row.id));
    if (rows.length === 0) return null;
    const possible = rows.flatMap((row) =>
      offered(row).flatMap(({ bulk, label }) => (bulk ? [{ row, bulk, label }] : [])),
    );
    const actions = [...groupBy(possible, ({ label }) => label)].map(([label, jobs]) => ({
      label,
      when: true,
      run: () => openDialog(<Bulk verb={label} jobs={jobs} selected={rows} />),
    }));
    return (
      <div class="actions" role="group" aria-label={t.selection.count(rows.length)}>
        <strong>{t.selection.count(rows.length)}</strong>
        <Actions
          actions={[
            ...actions,
            {
              label: t.selection.all,
              variant: "quiet",
              when: true,
              run: () => select(found.filter(selectable)),
            },
            { label: t.selection.clear, variant: "quiet", when: true, run: () => select([]) },
          ]}
        />
      </div>
    );
  }
  return { column, toolbar };
}

export function RowMenu({ name, actions }: { name: string; actions: Action[] }) {
  if (actions.length === 0) return null;
  const closing = actions.map((action) => ({
    ...action,
    variant: undefined,
    run() {
      closeDialog();
      return action.run();
    },
  }));
  const open = () =>
    openDialog(
      <InfoDialog title={name}>
        <Actions actions={closing} />
      </InfoDialog>,
    );
  return <IconButton icon={Ellipsis} label={t.actionsFor(name)} onClick={open} />;
}

interface Job {
  row: Row;
  bulk: NonNullable<Action["bulk"]>;
}

const maxPreviewed = 10;

/** Bulk tries all jobs, and lists those that fail. A second attempt repeats only those. */
function Bulk({ verb, jobs, selected }: { verb: string; jobs: Job[]; selected: Row[] }) {
  const done = useRef(new Set<Job>());
  const affected = new Set(jobs.map((job) => job.row));
  const skipped = selected.filter((row) => !affected.has(row));
  const previewed = jobs.map((job) => job.bulk.destroys).filter((change) => typeof change === "function");
  async function send() {
    const failures: string[] = [];
    for (const job of jobs.filter((job) => !done.current.has(job))) {
      await job.bulk.send().then(
        () => done.current.add(job),
        (error) => failures.push(`${job.row.name}: ${causeOf(problemOf(error))}`),
      );
    }
    if (failures.length > 0)
      throw new ApiError({
        message: [t.selection.failed(failures.length, jobs.length), ...failures].join("\n"),
      });
  }
  return (
    <FormDialog
      title={t.selection.title(verb, jobs.length)}
      description={jobs[0]?.bulk.description}
      verb={verb}
      destroys={jobs[0]?.bulk.destroys ? t.selection.phrase(jobs.length) : undefined}
      send={send}
    >
      <p>{namesOf([...affected])}</p>
      {previewed.length > 0 && <Losses of={previewed.slice(0, maxPreviewed)} />}
      {previewed.length > maxPreviewed && <p>{t.losses.more(previewed.length - maxPreviewed)}</p>}
      {skipped.length > 0 && <Notice tone="warn" title={t.selection.skipped(namesOf(skipped))} />}
    </FormDialog>
  );
}
