import { BookOpen, LogOut, Menu, Search, SunMoon } from "lucide-preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { connection, session, signOut } from "../api/stream";
import { overview } from "../pages/Overview";
import type { Section } from "../parts/section";
import { path } from "../router";
import { t } from "../text";
import { Button, IconButton } from "../ui/Button";
import { ManualLink } from "../ui/Manual";
import { toggleTheme } from "../ui/theme";
import { toastError } from "../ui/toast";
import { openPalette } from "./Palette";
import { navigation } from "./sections";

/** Sidebar is the navigation. On small screens it is a bar at the top that expands. */
export function Sidebar() {
  const [expanded, setExpanded] = useState(false);
  useLayoutEffect(() => setExpanded(false), [path.value]);
  return (
    <header class="sidebar">
      <div class="sidebar-row">
        <a class="brand" href="/">
          {t.product}
        </a>
        <IconButton
          icon={Menu}
          label={t.nav.menu}
          aria-expanded={expanded}
          onClick={() => setExpanded(!expanded)}
        />
      </div>
      <Button icon={Search} onClick={openPalette}>
        {t.palette.open}
        <kbd>{t.palette.shortcut}</kbd>
      </Button>
      <nav aria-label={t.nav.main}>
        {navigation().map(({ title, sections }) => (
          <div key={title}>
            {title ? <small>{title}</small> : <Entry to={overview} />}
            {sections
              .filter((entry) => entry.listed?.() ?? true)
              .map((entry) => (
                <Entry key={entry.path} to={entry} />
              ))}
            {title === t.nav.system && (
              <ManualLink>
                <BookOpen />
                {t.manual.title}
              </ManualLink>
            )}
          </div>
        ))}
      </nav>
      <Account />
    </header>
  );
}

function Entry({ to }: { to: Pick<Section, "path" | "title" | "icon"> }) {
  const current = path.value === to.path || path.value.startsWith(`${to.path}/`);
  return (
    <a href={to.path} aria-current={current && "page"}>
      <to.icon />
      {to.title}
    </a>
  );
}

function Account() {
  const live = connection.value === "live";
  return (
    <div class="sidebar-row">
      <div>
        <strong>{session.value?.subject}</strong>
        <span class="status" data-tone={live ? "good" : "warn"}>
          {live ? t.connection.live : t.connection.lost}
        </span>
      </div>
      <IconButton icon={SunMoon} label={t.toggleTheme} onClick={toggleTheme} />
      <IconButton icon={LogOut} label={t.signOut} onClick={() => signOut().catch(toastError)} />
    </div>
  );
}
