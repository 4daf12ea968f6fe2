import { ArrowDown, ArrowUp, Search } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { number } from "../format";
import { search, sortBy } from "../lists";
import { param, setParam } from "../router";
import { t } from "../text";
import { Empty } from "./Page";

export interface Column<T> {
  title: string;
  /** The value for sorting and filtering. It is also what the cell shows by default. */
  value: (row: T) => string | number | undefined;
  cell?: (row: T) => ComponentChildren;
  /** Wide columns get more space. Narrow tables hide optional ones, and put secondary ones on a second line. */
  layout?: "wide" | "optional" | "secondary" | "tools";
  /** The column's width in percent. By default, the columns share what the wide one leaves. */
  width?: number;
}

interface Props<T> {
  label: string;
  rows: T[];
  columns: Column<T>[];
  empty: ComponentChildren;
}

interface Order {
  title: string;
  direction: "ascending" | "descending";
}

/** The query parameter "sort" is the title of a column, after a minus for the descending order. */
function orderInAddress(): Order {
  const sort = param("sort");
  return { title: sort.replace(/^-/, ""), direction: sort.startsWith("-") ? "descending" : "ascending" };
}

/** Table is a sortable table. It renders only the rows near the screen, so it can have any number. */
export function Table<T extends { id: string }>({ label, rows, columns, empty }: Props<T>) {
  if (rows.length === 0) return typeof empty === "string" ? <Empty title={empty} /> : <>{empty}</>;

  const order = orderInAddress();
  const key = columns.find((column) => column.title === order.title)?.value;
  const sorted = key ? sortBy(rows, key) : rows;
  return (
    <div class="table" style={{ "--longest": longestName(rows, columns) }}>
      <table aria-label={label} aria-rowcount={rows.length + 1}>
        <thead>
          <tr aria-rowindex={1}>
            {columns.map((column) => (
              <Heading key={column.title} column={column} order={order} />
            ))}
          </tr>
        </thead>
        <Body
          rows={key && order.direction === "descending" ? sorted.toReversed() : sorted}
          columns={columns}
        />
      </table>
    </div>
  );
}

/** longestName lets the wide column grow, so that names are cut only if there is no room. */
function longestName<T>(rows: T[], columns: Column<T>[]): number {
  const wide = columns.find((column) => column.layout === "wide");
  return rows.reduce((longest, row) => Math.max(longest, String(wide?.value(row) ?? "").length), 0);
}

/** FilterTable is a Table with a search field, whose text is part of the address. */
export function FilterTable<T extends { id: string }>(
  props: Props<T> & { toolbar?: (found: T[]) => ComponentChildren },
) {
  const { rows, columns, toolbar } = props;
  if (rows.length === 0) return <Table {...props} />;

  const query = param("q");
  const textOf = (row: T) =>
    columns
      .map((column) => column.value(row))
      .filter((value) => typeof value === "string")
      .join(" ");
  const found = search(rows, query, textOf);
  return (
    <>
      <div class="toolbar">
        <FilterInput />
        {toolbar?.(found)}
        <span class="figure" role="status">
          {t.outOf(number(found.length), number(rows.length))}
        </span>
      </div>
      <Table {...props} rows={found} empty={t.noMatch(query)} />
    </>
  );
}

/** FilterInput edits the query parameter "q". */
export function FilterInput() {
  return (
    <div class="search">
      <Search />
      <input
        type="search"
        aria-label={t.filter}
        placeholder={t.filter}
        value={param("q")}
        onInput={(event) => setParam("q", event.currentTarget.value)}
      />
      <kbd>{t.filterShortcut}</kbd>
    </div>
  );
}

function Heading<T>({ column, order }: { column: Column<T>; order: Order }) {
  const { title, layout, width } = column;
  if (layout === "tools")
    return (
      <th scope="col" class={layout}>
        <span class="unseen">{title}</span>
      </th>
    );
  const direction = order.title === title ? order.direction : undefined;
  const next = direction === "ascending" ? `-${title}` : title;
  return (
    <th scope="col" class={layout} style={{ width: width && `${width}%` }} aria-sort={direction}>
      <button type="button" onClick={() => setParam("sort", next)}>
        {title}
        {direction && (direction === "ascending" ? <ArrowUp /> : <ArrowDown />)}
      </button>
    </th>
  );
}

const spareRows = 15; // above and below the screen

function Body<T extends { id: string }>({ rows, columns }: Pick<Props<T>, "rows" | "columns">) {
  const body = useRef<HTMLTableSectionElement>(null);
  const [rowsAbove, setRowsAbove] = useState(0);
  const [rowHeight, setRowHeight] = useState(44); // pixels; narrow tables have taller rows
  useLayoutEffect(() => {
    function measure() {
      const row = body.current?.querySelector<HTMLElement>("[aria-rowindex]");
      if (!body.current || !row?.offsetHeight) return;
      setRowHeight(row.offsetHeight);
      setRowsAbove(Math.floor(-body.current.getBoundingClientRect().top / row.offsetHeight));
    }
    addEventListener("scroll", measure);
    return () => removeEventListener("scroll", measure);
  }, []);

  const count = Math.ceil(Math.max(innerHeight, screen.height) / rowHeight) + 2 * spareRows;
  const first = Math.max(0, Math.min(rowsAbove - spareRows, rows.length - count));
  const gap = (n: number) => n > 0 && <tr aria-hidden style={{ height: `${n * rowHeight}px` }} />;
  return (
    <tbody ref={body} onKeyDown={moveFocus}>
      {gap(first)}
      {rows.slice(first, first + count).map((row, i) => (
        <Row key={row.id} row={row} index={first + i} columns={columns} />
      ))}
      {gap(rows.length - first - count)}
    </tbody>
  );
}

/** Row is a component of its own so that scrolling does not render the unchanged rows again. */
function Row<T>({ row, index, columns }: { row: T; index: number; columns: Column<T>[] }) {
  return (
    <tr aria-rowindex={index + 2}>
      {columns.map(({ title, layout, value, cell = value }) => {
        const text = value(row);
        return (
          <td key={title} class={layout} title={typeof text === "string" ? text : undefined}>
            {cell(row)}
          </td>
        );
      })}
    </tr>
  );
}

function moveFocus(event: KeyboardEvent) {
  const row = (event.target as Element).closest("tr");
  const next = { ArrowDown: row?.nextElementSibling, ArrowUp: row?.previousElementSibling }[event.key];
  if (!next) return;
  event.preventDefault();
  next.querySelector("a")?.focus();
}
