// The command palette finds the current page's actions, all pages and all objects.
import { LogOut, SunMoon } from "lucide-preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Live } from "../api/collection";
import { projectName, type VM } from "../api/store";
import { signOut } from "../api/stream";
import { search, sortBy } from "../lists";
import { auditSection } from "../pages/auditSection";
import { overview } from "../pages/Overview";
import { taskSection } from "../pages/Tasks";
import { navigate } from "../router";
import { t } from "../text";
import { perform, type Action } from "../ui/Actions";
import { closeDialog, Dialog, openDialog } from "../ui/Dialog";
import { pageActions } from "../ui/Page";
import { toggleTheme } from "../ui/theme";
import { allowedPages, allowedSections } from "./sections";

interface Command extends Pick<Action, "label" | "icon" | "run"> {
  context: string;
  keywords?: string;
}

const maxPerSection = 6;

export const openPalette = () => openDialog(<Palette />);

function Palette() {
  const [query, setQuery] = useState("");
  const [position, setPosition] = useState(0);
  const found = findCommands(query.trim().toLowerCase());
  const selected = Math.min(position, found.length - 1);

  useLayoutEffect(() => {
    document.getElementById(`command-${selected}`)?.scrollIntoView({ block: "nearest" });
  }, [selected]);

  function onKeyDown(event: KeyboardEvent) {
    const command = found[selected];
    if (!command) return;
    if (event.key === "ArrowDown") setPosition((selected + 1) % found.length);
    else if (event.key === "ArrowUp") setPosition((selected || found.length) - 1);
    else if (event.key === "Enter") choose(command);
    else return;
    event.preventDefault();
  }

  return (
    <Dialog label={t.palette.title}>
      <div class="palette">
        <input
          role="combobox"
          aria-label={t.palette.open}
          aria-controls="commands"
          aria-expanded={found.length > 0}
          aria-activedescendant={selected < 0 ? undefined : `command-${selected}`}
          placeholder={t.palette.placeholder}
          spellcheck={false}
          value={query}
          onKeyDown={onKeyDown}
          onInput={(event) => {
            setQuery(event.currentTarget.value);
            setPosition(0);
          }}
        />
        <ul id="commands" role="listbox" aria-label={t.palette.results} hidden={found.length === 0}>
          {found.map((command, i) => (
            <li
              id={`command-${i}`}
              role="option"
              aria-selected={i === selected}
              onMouseMove={() => setPosition(i)}
              onClick={() => choose(command)}
            >
              {command.icon && <command.icon />}
              {command.label}
              <small>{command.context}</small>
            </li>
          ))}
        </ul>
        <small role="status">{found.length > 0 ? t.palette.help : t.noMatch(query)}</small>
      </div>
    </Dialog>
  );
}

function choose(command: Command) {
  closeDialog();
  perform(command);
}

/** findCommands returns exact matches first, and then those that start with the query. */
function findCommands(query: string): Command[] {
  const rank = (label: string) =>
    -Number(label.toLowerCase() === query) - Number(label.toLowerCase().startsWith(query));
  const named = query ? allowedSections().filter((s) => s !== taskSection && s !== auditSection) : [];
  const objects = named.flatMap(({ collection, icon, title }) =>
    sortBy(
      search<Searchable>(collection.all, query, (object) => searchText(object, query)),
      (object) => rank(object.name),
    )
      .slice(0, maxPerSection)
      .map(({ id, name, projectId }) => ({
        label: name,
        icon,
        context: [projectName(projectId), title].filter(Boolean).join(" · "),
        run: () => navigate(collection.href(id)),
      })),
  );
  return sortBy(
    [...search(commands(), query, (command) => `${command.label} ${command.keywords ?? ""}`), ...objects],
    (command) => rank(command.label),
  );
}

type Searchable = Live & Partial<Pick<VM, "projectId" | "networks">>;

/** searchText includes the id only for long queries, because short ones match ids by accident. */
function searchText({ id, name, networks }: Searchable, query: string): string {
  return `${name} ${networks?.[0]?.ipAddress ?? ""} ${query.length >= 8 ? id : ""}`;
}

function commands(): Command[] {
  const offered = pageActions.value.filter((action) => action.when);
  const here = sortBy(offered, (action) => Number(action.variant !== "primary"));
  const anywhere = allowedPages()
    .flatMap(({ create }) => create?.() ?? [])
    .filter((action) => action.when && !here.some(({ label }) => label === action.label));
  return [
    ...here.map((action) => ({ ...action, context: t.palette.thisPage })),
    ...anywhere.map((action) => ({ ...action, context: t.palette.command })),
    ...[{ ...overview, keywords: "" }, ...allowedPages()].map((page) => ({
      keywords: page.keywords,
      label: page.title,
      icon: page.icon,
      context: t.palette.page,
      run: () => navigate(page.path),
    })),
    { label: t.toggleTheme, icon: SunMoon, context: t.palette.command, run: toggleTheme },
    { label: t.signOut, icon: LogOut, context: t.palette.command, run: signOut },
  ];
}
