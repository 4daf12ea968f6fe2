import { useErrorBoundary, useLayoutEffect } from "preact/hooks";
import { problemOf } from "../api/client";
import { connection, session } from "../api/stream";
import { CreateCluster } from "../pages/clusters/Create";
import { Overview } from "../pages/Overview";
import { NotFound } from "../parts/section";
import { path } from "../router";
import { t } from "../text";
import { DialogOutlet } from "../ui/Dialog";
import { lazy } from "../ui/lazy";
import { Notice, ProblemNotice } from "../ui/Notice";
import { Page } from "../ui/Page";
import { Toasts } from "../ui/Toasts";
import { openPalette } from "./Palette";
import { allowedSections } from "./sections";
import { Sidebar } from "./Sidebar";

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
          {session.value?.paused && <Notice tone="warn" title={t.paused} />}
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
  if (path.value === "/styleguide" && StyleGuide) return <StyleGuide />;

  const [, noun, id] = path.value.split("/");
  const found = allowedSections().find((candidate) => candidate.path === `/${noun}`);
  if (!found) return <NotFound />;
  return id ? <found.Detail id={id} /> : <found.List />;
}

function onShortcut(event: KeyboardEvent) {
  if (!(event.ctrlKey || event.metaKey) || event.defaultPrevented) return;
  if (event.key === "k") openPalette();
  else if (event.key === "/") document.querySelector<HTMLElement>("input[type=search]")?.focus();
  else return;
  event.preventDefault();
}
