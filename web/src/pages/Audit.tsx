import { Download } from "lucide-preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { allPages, answer, api, nextPage, on, type Schema } from "../api/client";
import { auditEntries, replicas, tasks, type AuditEntry } from "../api/store";
import { dateTime, term } from "../format";
import { sortBy } from "../lists";
import { factsFrom, optional, secondary, stateColumn } from "../parts/columns";
import { entityLink, linkTo } from "../parts/links";
import { NotFound, Nothing } from "../parts/section";
import { param, setParam } from "../router";
import { t } from "../text";
import { Actions } from "../ui/Actions";
import { Button } from "../ui/Button";
import { Input, Suggestions, useSubmit } from "../ui/Form";
import { ProblemNotice } from "../ui/Notice";
import { Facts, Loading, Page, Tabs } from "../ui/Page";
import { save } from "../ui/save";
import { FilterTable, type Column } from "../ui/Table";
import { useAsync } from "../ui/useAsync";
import { auditSection } from "./auditSection";

const outcome = (entry: AuditEntry) => (entry.status < 400 ? "OK" : entry.status < 500 ? "REFUSED" : "ERROR");

const columns: Column<AuditEntry>[] = [
  {
    title: t.field.operation,
    layout: "wide",
    value: (entry) => term(entry.operation),
    cell: (entry) => <a href={auditEntries.href(entry.id)}>{term(entry.operation)}</a>,
  },
  stateColumn(outcome),
  secondary(
    optional(t.field.user, (entry) =>
      entry.attemptedUser ? t.audit.unverified(entry.attemptedUser) : entry.user || t.audit.anonymous,
    ),
  ),
  secondary(
    optional(
      t.field.object,
      (entry) => entry.objectName,
      (entry) => entry.object && entityLink(entry.object, entry.objectName),
    ),
  ),
  secondary(
    optional(
      t.audit.time,
      (entry) => entry.createdTime,
      (entry) => dateTime(entry.createdTime),
    ),
  ),
];

export function AuditLog() {
  const recent = sortBy(auditEntries.all, (entry) => -(entry.createdTime ?? 0));
  return (
    <Page title={t.audit.title} summary={t.audit.summary}>
      <Tabs
        recent={
          <FilterTable<AuditEntry>
            label={t.audit.title}
            rows={recent}
            columns={columns}
            empty={<Nothing in={auditSection} />}
          />
        }
        search={<AuditSearch />}
      />
    </Page>
  );
}

const searchFields = ["user", "operation", "object", "since"];

function queryInAddress() {
  const since = param("since") && new Date(param("since")).toISOString();
  return { since, user: param("user"), operation: param("operation"), object: param("object") };
}

/** exportFound saves all entries that match the search, one JSON object on each line. */
async function exportFound() {
  const all = await allPages((next) => api.GET("/v1/audit", { params: { query: next ?? queryInAddress() } }));
  save("audit.jsonl", all.map((entry) => `${JSON.stringify(entry)}\n`).join(""), "application/jsonl");
}

/** AuditSearch searches the whole log on the server, one page at a time. The address has the query. */
function AuditSearch() {
  const [found, setFound] = useState<Schema["ResourceListAuditEntry"]>();
  const { busy, problem, onSubmit } = useSubmit(async (values) => {
    for (const name of searchFields) setParam(name, values(name));
    const query = queryInAddress();
    setFound(await answer(api.GET("/v1/audit", { params: { query } })));
  });
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    if (searchFields.some(param)) form.current?.requestSubmit();
  }, []);
  async function loadMore(shown: Schema["ResourceListAuditEntry"]) {
    const page = await answer(api.GET("/v1/audit", { params: { query: nextPage(shown) } }));
    setFound({ ...page, items: [...shown.items, ...page.items] });
  }
  return (
    <>
      <form ref={form} class="card" onSubmit={onSubmit}>
        <div class="columns">
          <Input label={t.field.user} name="user" defaultValue={param("user")} />
          <Suggestions
            label={t.field.operation}
            name="operation"
            defaultValue={param("operation")}
            placeholder={t.audit.operationHint}
            values={[...new Set(auditEntries.all.map((entry) => entry.operation))].sort()}
          />
          <Input
            label={t.field.object}
            name="object"
            defaultValue={param("object")}
            placeholder={t.audit.objectHint}
          />
          <Input label={t.audit.since} name="since" defaultValue={param("since")} type="datetime-local" />
        </div>
        <ProblemNotice problem={problem} />
        <div class="actions">
          <Button type="submit" variant="primary" aria-busy={busy}>
            {t.tabs.search}
          </Button>
          <Actions
            actions={[
              { label: t.audit.export, icon: Download, when: Boolean(found?.items.length), run: exportFound },
            ]}
          />
        </div>
      </form>
      {found && (
        <FilterTable label={t.audit.title} rows={found.items} columns={columns} empty={t.audit.empty} />
      )}
      {found && (
        <Actions
          actions={[{ label: t.audit.more, when: Boolean(found.nextPageLink), run: () => loadMore(found) }]}
        />
      )}
    </>
  );
}

export function AuditEntryPage({ id }: { id: string }) {
  const { value: entry, problem } = useAsync(() => answer(api.GET("/v1/audit/{id}", on({ id }))), [id]);
  if (!entry) return problem ? <NotFound back={auditEntries.path} /> : <Loading />;
  return (
    <Page title={term(entry.operation)} parent={auditSection} state={outcome(entry)} summary={entry.detail}>
      <Facts
        facts={[
          ...factsFrom(columns, entry),
          [t.audit.response, `${entry.status} ${entry.error ?? ""}`],
          [t.audit.source, entry.source],
          [t.audit.task, entry.taskId && <a href={tasks.href(entry.taskId)}>{entry.taskId}</a>],
          [t.audit.replica, linkTo(replicas, entry.replica) ?? entry.replica],
          [t.audit.request, entry.requestId],
          [t.audit.token, entry.tokenId],
        ]}
      />
    </Page>
  );
}
