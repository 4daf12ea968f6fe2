import { useErrorBoundary, useLayoutEffect } from "preact/hooks";
import { problemOf } from "../api/client";
import { canOnSystem, connection, session } from "../api/stream";
import { CreateCluster } from "../pages/clusters/Create";
import { AddHost } from "../pages/hosts/AddHost";
import { Overview } from "../pages/Overview";
import { settingsPage } from "../pages/settings/page";
import { NotFound } from "../parts/section";
import { path } from "../router";
import { t } from "../text";
import { DialogOutlet } from "../ui/Dialog";
import { lazy } from "../ui/lazy";
import { Notice, ProblemNotice } from "../ui/Notice";
import { Page } from "../ui/Page";
import { Toasts } from "../ui/Toasts";
import { openPalette } from "./Palette";
import { allowedPages, allowedSections } from "./sections";
import { Sidebar } from "./Sidebar";
import { StoreBanner } from "./StoreBanner";

export function Shell() {
  useLayoutEffect(() => {
    addEventListener("keydown", onShortcut);
    return () => removeEventListener("keydown", onShortcut);
  }, []);
  return (
    <div class="shell">
      <a class="button skip" href="#main">
        {t.nav.skip}
      </a>
      <Sidebar />
      <main id="main" tabIndex={-1}>
        <div class="banners" role="status">
          {connection.value === "lost" && <Notice tone="warn" title={t.connection.banner} />}
          {canOnSystem("view") && <StoreBanner />}
          {session.value?.paused && (
            <Notice tone="warn" title={t.paused}>
              {canOnSystem("change") && path.value !== settingsPage.path && (
                <p>
                  <a href={settingsPage.path}>{t.settings.open}</a>
                </p>
              )}
            </Notice>
          )}
        </div>
        <Route key={path.value} />
      </main>
      <DialogOutlet />
      <Toasts />
    </div>
  );
}

const StyleGuide = DEVELOPMENT && lazy(() => import("../pages/StyleGuide"));

function Route() {
  const [error] = useErrorBoundary(reportError);
  if (error)
    return (
      <Page title={t.crashed}>
        <ProblemNotice problem={problemOf(error)} />
      </Page>
    );

  if (path.value === "/") return <Overview />;
  if (path.value === "/clusters/new") return <CreateCluster />;
  if (path.value === "/hosts/new" && canOnSystem("create")) return <AddHost />;
  if (path.value === "/styleguide" && StyleGuide) return <StyleGuide />;

  const [, noun, id] = path.value.split("/");
  const named = (candidate: { path: string }) => candidate.path === `/${noun}`;
  const [page, section] = [allowedPages().find(named), allowedSections().find(named)];
  if (id) return section ? <section.Detail id={id} /> : <NotFound />;
  return page ? <page.List /> : <NotFound />;
}

function onShortcut(event: KeyboardEvent) {
  if (!(event.ctrlKey || event.metaKey) || event.defaultPrevented) return;
  if (event.key === "k") openPalette();
  else if (event.key === "/") document.querySelector<HTMLElement>("input[type=search]")?.focus();
  else return;
  event.preventDefault();
}
